//! The gRPC codec of all services: Protocol Buffers, as in tonic's own codec.
//!
//! prost reads and writes numbers byte by byte, and tonic's buffers take a function call for each
//! byte. This codec gives prost buffers that the compiler can inline.

use std::marker::PhantomData;

use prost::Message;
use prost::bytes::{Buf as _, BufMut as _};
use tonic::Status;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};

/// The longest message that is encoded on the stack, in bytes. Most acquires and grants fit.
const MAX_SHORT_BYTES: usize = 512;

/// Encodes messages of the type `E`, and decodes those of the type `D`.
#[derive(Debug)]
pub struct ProtobufCodec<E, D>(PhantomData<fn(E) -> D>);

impl<E, D> Default for ProtobufCodec<E, D> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<E: Message + 'static, D: Message + Default + 'static> Codec for ProtobufCodec<E, D> {
    type Encode = E;
    type Decode = D;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self::default()
    }

    fn decoder(&mut self) -> Self {
        Self::default()
    }
}

impl<E: Message + 'static, D> Encoder for ProtobufCodec<E, D> {
    type Item = E;
    type Error = Status;

    fn encode(&mut self, message: E, output: &mut EncodeBuf<'_>) -> Result<(), Status> {
        let mut short = [0; MAX_SHORT_BYTES];
        let mut free = short.as_mut_slice();
        match message.encode(&mut free) {
            Ok(()) => {
                let length = MAX_SHORT_BYTES - free.len();
                output.put_slice(short.split_at(length).0);
            }
            Err(_too_long) => output.put_slice(&message.encode_to_vec()),
        }
        Ok(())
    }
}

impl<E, D: Message + Default + 'static> Decoder for ProtobufCodec<E, D> {
    type Item = D;
    type Error = Status;

    fn decode(&mut self, input: &mut DecodeBuf<'_>) -> Result<Option<D>, Status> {
        // Despite its name, this shares the memory of the input.
        let bytes = input.copy_to_bytes(input.remaining());
        D::decode(bytes).map(Some).map_err(|error| Status::internal(error.to_string()))
    }
}
