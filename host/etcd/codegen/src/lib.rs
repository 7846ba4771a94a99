//! Generates the gRPC client of etcd-client without protoc.
//!
//! The build script of etcd-client calls `tonic-prost-build`, which runs protoc, and a build script cannot be configured from a dependent
//! crate. This crate offers the three functions that the script calls. It parses with protox, and generates with prost and tonic as usual.

use std::error::Error;

use tonic_build::CodeGenBuilder;
use tonic_build::manual::{Method, Service};

/// Returns a generator of messages and clients.
#[must_use]
pub fn configure() -> Builder {
    Builder { has_servers: false }
}

/// A generator of Rust code for protobuf files.
pub struct Builder {
    has_servers: bool,
}

impl Builder {
    /// Sets whether to generate servers too.
    #[must_use]
    pub fn build_server(self, has_servers: bool) -> Self {
        Self { has_servers }
    }

    /// Writes one file for each protobuf package to `OUT_DIR`.
    ///
    /// # Errors
    /// Fails if a file is invalid, or the output cannot be written.
    pub fn compile_protos(self, files: &[&str], includes: &[&str]) -> Result<(), Box<dyn Error>> {
        let descriptors = protox::compile(files, includes)?;
        let mut config = prost_build::Config::new();
        config.service_generator(Box::new(self));
        Ok(config.compile_fds(descriptors)?)
    }
}

impl prost_build::ServiceGenerator for Builder {
    fn generate(&mut self, source: prost_build::Service, code: &mut String) {
        let service = Service::builder()
            .name(&source.proto_name)
            .package(&source.package);
        let methods = source.methods.iter().map(method);
        let service = methods.fold(service, |service, method| service.method(method));
        let service = Renamed {
            service: service.build(),
            name: source.name,
        };
        let generator = CodeGenBuilder::new();
        code.push_str(&generator.generate_client(&service, "").to_string());
        if self.has_servers {
            code.push_str(&generator.generate_server(&service, "").to_string());
        }
    }
}

fn method(source: &prost_build::Method) -> Method {
    let mut method = Method::builder()
        .name(&source.name)
        .route_name(&source.proto_name)
        .input_type(format!("super::{}", source.input_type))
        .output_type(format!("super::{}", source.output_type))
        .codec_path("tonic_prost::ProstCodec");
    if source.client_streaming {
        method = method.client_streaming();
    }
    if source.server_streaming {
        method = method.server_streaming();
    }
    method.build()
}

/// A service whose name in Rust (`Kv`) can differ from its name in requests (`KV`).
struct Renamed {
    service: Service,
    name: String,
}

impl tonic_build::Service for Renamed {
    type Comment = String;
    type Method = Method;

    fn name(&self) -> &str {
        &self.name
    }

    fn package(&self) -> &str {
        self.service.package()
    }

    fn identifier(&self) -> &str {
        self.service.identifier()
    }

    fn methods(&self) -> &[Method] {
        self.service.methods()
    }

    fn comment(&self) -> &[String] {
        &[]
    }
}
