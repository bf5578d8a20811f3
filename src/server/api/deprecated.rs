//! The former names in `api`, so that the programs of former releases still compile.

use tokio::net::TcpListener;

use super::{ApiServices, Bounds, StartingApi, serve_with_bounds};

#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `ApiServices`")]
pub type Served = ApiServices;

#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `StartingApi`")]
pub type Starting = StartingApi;

#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `serve_with_bounds`")]
pub async fn serve_within(
    bounds: Bounds,
    served: ApiServices,
    listener: TcpListener,
    shutdown: impl Future<Output = ()>,
) {
    serve_with_bounds(bounds, served, listener, shutdown).await;
}

#[doc(hidden)]
impl StartingApi {
    #[deprecated(since = "0.2.0", note = "use `new`")]
    #[must_use]
    pub fn on(listener: TcpListener) -> Self {
        Self::new(listener)
    }

    #[deprecated(since = "0.2.0", note = "use `serve_while`")]
    pub async fn until<T>(&mut self, start: impl Future<Output = T>) -> T {
        self.serve_while(start).await
    }
}
