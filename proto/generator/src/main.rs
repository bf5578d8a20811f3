//! Writes `src/core/wire/v1/generated.rs` and `src/core/wire/v1/descriptors.bin` from
//! `proto/turnstile/v1`. With `--check`, it only compares them, and fails if they are not current.

use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::ExitCode;

/// The definitions that reflection shows to clients.
const PUBLIC: [&str; 4] = [
    "turnstile/v1/throttle.proto",
    "turnstile/v1/admin.proto",
    "turnstile/v1/allocation.proto",
    "turnstile/v1/recovery.proto",
];

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let target = root.join("src/core/wire/v1");
    let generated = generate(&root.join("proto"))?;
    if std::env::args().any(|argument| argument == "--check") {
        let is_current = |(name, content): &(&str, Vec<u8>)| {
            fs::read(target.join(name)).is_ok_and(|current| current == *content)
        };
        if !generated.iter().all(is_current) {
            eprintln!("src/core/wire/v1 differs from proto/: run `make generate`");
            return Ok(ExitCode::FAILURE);
        }
        return Ok(ExitCode::SUCCESS);
    }
    for (name, content) in generated {
        fs::write(target.join(name), content)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// The files by name, with their content.
fn generate(definitions: &Path) -> Result<[(&'static str, Vec<u8>); 2], Box<dyn Error>> {
    let mut compiler = protox::Compiler::new([definitions])?;
    // Tools that use reflection show the comments.
    compiler.include_imports(true).include_source_info(true).open_files(PUBLIC)?;
    let descriptors = compiler.encode_file_descriptor_set();
    compiler.open_file("turnstile/v1/peer.proto")?;
    let directory = definitions.join("../target/proto/generated");
    fs::create_dir_all(&directory)?;
    tonic_prost_build::configure()
        .out_dir(&directory)
        .emit_rerun_if_changed(false)
        // Few messages have these, and all would grow by them.
        .boxed(".turnstile.v1.RateLimit.follow")
        .boxed(".turnstile.v1.RouterMessage.message.observe")
        .codec_path("crate::wire::protobuf::ProtobufCodec")
        .server_mod_attribute(".", "#[cfg(feature = \"node\")]")
        .compile_fds(compiler.file_descriptor_set())?;
    let code = fs::read_to_string(directory.join("turnstile.v1.rs"))?;
    Ok([("generated.rs", code.into_bytes()), ("descriptors.bin", descriptors)])
}
