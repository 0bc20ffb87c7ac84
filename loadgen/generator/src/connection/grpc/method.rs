//! The method that a request names. Pure.

use prost_reflect::{DescriptorPool, MethodDescriptor, ServiceDescriptor};

/// Methods that an error lists.
const LISTED_MAX: usize = 40;

/// The method at `path`, which ends in `/package.Service/Method`; or which methods there are.
pub(super) fn method(pool: &DescriptorPool, path: &str) -> Result<MethodDescriptor, String> {
    // A query may hold a secret, and is no part of the name.
    let path = path.split('?').next().unwrap_or_default();
    let mut segments = path.rsplit('/');
    let (name, service) = (segments.next().unwrap_or_default(), segments.next().unwrap_or_default());
    let service = pool.get_service_by_name(service);
    if let Some(method) =
        service.iter().flat_map(ServiceDescriptor::methods).find(|method| method.name() == name)
    {
        return Ok(method);
    }
    let services: Vec<_> = service.map_or_else(|| pool.services().collect(), |service| vec![service]);
    let path_of =
        |method: MethodDescriptor| format!("/{}/{}", method.parent_service().full_name(), method.name());
    let mut paths: Vec<_> = services.iter().flat_map(ServiceDescriptor::methods).map(path_of).collect();
    if paths.len() > LISTED_MAX {
        let more = paths.split_off(LISTED_MAX).len();
        paths.push(format!("and {more} more"));
    }
    Err(format!("there is no gRPC method {path}; there are {}", paths.join(", ")))
}
