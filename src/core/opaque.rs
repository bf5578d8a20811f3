//! A compilation firewall for the large shared structures of a node.
//!
//! To prove a future `Send`, rustc visits every type that the future can reach, and rarely caches
//! the result. A handler reaches about a thousand types through the handles of a node, which doubles
//! the time to compile the server. The visit ends at a trait object.

use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

type Pointee<T> = dyn Borrow<T> + Send + Sync;

/// An `Arc` that hides its value behind a trait object.
pub struct OpaqueArc<T>(Arc<Pointee<T>>);

impl<T: Send + Sync + 'static> OpaqueArc<T> {
    /// Shares a value.
    pub fn new(value: T) -> Self {
        Arc::new(value).into()
    }

    /// Whether both point to the same value.
    #[must_use]
    pub fn ptr_eq(this: &Self, other: &Self) -> bool {
        Arc::ptr_eq(&this.0, &other.0)
    }
}

impl<T: Send + Sync + 'static> From<Arc<T>> for OpaqueArc<T> {
    fn from(shared: Arc<T>) -> Self {
        Self(shared)
    }
}

impl<T> Clone for OpaqueArc<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> Deref for OpaqueArc<T> {
    type Target = T;

    fn deref(&self) -> &T {
        <Pointee<T> as Borrow<T>>::borrow(&*self.0)
    }
}

impl<T: fmt::Debug> fmt::Debug for OpaqueArc<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, formatter)
    }
}
