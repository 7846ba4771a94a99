//! The functions of Kubernetes' CEL libraries that CEL itself lacks: lists, sets, regular expressions, quantities, URLs, addresses.
//!
//! These functions represent a quantity as a string in units of 10⁻⁹, so that equal quantities are equal values.

use std::{cmp::Ordering, collections::HashMap, net::IpAddr, sync::Arc};

use cel::{
    Env, ExecutionError, Value,
    common::{
        functions::Function,
        types::{DYN_TYPE, LIST_TYPE, STRING_TYPE, Type},
        value::{CowVal, Val},
    },
    extensions,
};

use crate::quantity::Quantity;

pub(super) type CallResult<'b, 'v> = Result<CowVal<'b, 'v>, ExecutionError>;

/// Builds the environment with all functions that rules may call.
pub(super) fn environment() -> Env {
    let mut env = Env::stdlib();
    check_added(env.add_extension(extensions::strings));
    for (name, id, target, args, function) in members() {
        check_added(env.add_member_overload(name, id, target, args, function));
    }
    for (name, id, function) in globals() {
        check_added(env.add_overload(name, id, vec![STRING_TYPE], function));
    }
    let sets: [(&str, Function); 3] = [
        ("sets.contains", |a| compare_sets(&a, is_superset)),
        ("sets.equivalent", |a| {
            compare_sets(&a, |x, y| is_superset(x, y) && is_superset(y, x))
        }),
        ("sets.intersects", |a| {
            compare_sets(&a, |x, y| x.iter().any(|item| y.contains(item)))
        }),
    ];
    for (name, function) in sets {
        check_added(env.add_overload(name, name, vec![LIST_TYPE, LIST_TYPE], function));
    }
    super::formats::register(&mut env);
    super::meter::register(&mut env);
    env
}

/// Checks that the environment has accepted a function. A conflict with one of the standard library would be a bug in our tables.
pub(super) fn check_added<T, E: std::fmt::Debug>(result: Result<T, E>) {
    debug_assert!(result.is_ok(), "{:?}", result.err());
}

type Member = (&'static str, &'static str, Type, Vec<Type>, Function);

fn members() -> Vec<Member> {
    let list = || LIST_TYPE;
    let text = || STRING_TYPE;
    vec![
        ("isSorted", "list.isSorted()", list(), vec![], is_sorted),
        ("sum", "list.sum()", list(), vec![], sum),
        ("min", "list.min()", list(), vec![], min),
        ("max", "list.max()", list(), vec![], max),
        (
            "indexOf",
            "list.indexOf(dyn)",
            list(),
            vec![DYN_TYPE],
            index_of,
        ),
        (
            "lastIndexOf",
            "list.lastIndexOf(dyn)",
            list(),
            vec![DYN_TYPE],
            last_index_of,
        ),
        ("find", "string.find(string)", text(), vec![text()], find),
        (
            "findAll",
            "string.findAll(string)",
            text(),
            vec![text()],
            find_all,
        ),
        (
            "isLessThan",
            "quantity.isLessThan(quantity)",
            text(),
            vec![text()],
            |a| compare_quantities(a, Ordering::is_lt),
        ),
        (
            "isGreaterThan",
            "quantity.isGreaterThan(quantity)",
            text(),
            vec![text()],
            |a| compare_quantities(a, Ordering::is_gt),
        ),
        (
            "compareTo",
            "quantity.compareTo(quantity)",
            text(),
            vec![text()],
            compare_to,
        ),
        ("add", "quantity.add(quantity)", text(), vec![text()], |a| {
            combine_quantities(a, Quantity::plus)
        }),
        ("sub", "quantity.sub(quantity)", text(), vec![text()], |a| {
            combine_quantities(a, Quantity::minus)
        }),
        (
            "add",
            "quantity.add(int)",
            text(),
            vec![cel::common::types::INT_TYPE],
            |a| combine_quantities(a, Quantity::plus),
        ),
        (
            "sub",
            "quantity.sub(int)",
            text(),
            vec![cel::common::types::INT_TYPE],
            |a| combine_quantities(a, Quantity::minus),
        ),
        ("sign", "quantity.sign()", text(), vec![], sign),
        ("isInteger", "quantity.isInteger()", text(), vec![], |a| {
            map_quantity(&a, |q| Value::Bool(q.as_integer().is_some()))
        }),
        (
            "asInteger",
            "quantity.asInteger()",
            text(),
            vec![],
            as_integer,
        ),
        (
            "asApproximateFloat",
            "quantity.asApproximateFloat()",
            text(),
            vec![],
            |a| map_quantity(&a, |q| Value::Float(q.approximate())),
        ),
        ("getScheme", "url.getScheme()", text(), vec![], |a| {
            url_part(&a, |u| u.scheme)
        }),
        ("getHost", "url.getHost()", text(), vec![], |a| {
            url_part(&a, |u| u.host)
        }),
        ("getHostname", "url.getHostname()", text(), vec![], |a| {
            url_part(&a, |u| u.hostname())
        }),
        ("getPort", "url.getPort()", text(), vec![], |a| {
            url_part(&a, |u| u.port())
        }),
        (
            "getEscapedPath",
            "url.getEscapedPath()",
            text(),
            vec![],
            |a| url_part(&a, |u| u.path),
        ),
        ("getQuery", "url.getQuery()", text(), vec![], query),
        ("ip", "cidr.ip()", text(), vec![], |a| {
            map_network(&a, |ip, _| ip.to_string().into())
        }),
        ("masked", "cidr.masked()", text(), vec![], |a| {
            map_network(&a, |ip, length| {
                format!("{}/{length}", masked(ip, length)).into()
            })
        }),
        (
            "isGlobalUnicast",
            "ip.isGlobalUnicast()",
            text(),
            vec![],
            |a| map_ip(&a, |ip| is_global_unicast(ip).into()),
        ),
        (
            "isLinkLocalUnicast",
            "ip.isLinkLocalUnicast()",
            text(),
            vec![],
            |a| map_ip(&a, |ip| is_link_local_unicast(ip).into()),
        ),
        (
            "isLinkLocalMulticast",
            "ip.isLinkLocalMulticast()",
            text(),
            vec![],
            |a| map_ip(&a, |ip| is_link_local_multicast(ip).into()),
        ),
        ("family", "ip.family()", text(), vec![], family),
        ("isLoopback", "ip.isLoopback()", text(), vec![], |a| {
            map_ip(&a, |ip| Value::Bool(ip.is_loopback()))
        }),
        ("isUnspecified", "ip.isUnspecified()", text(), vec![], |a| {
            map_ip(&a, |ip| Value::Bool(ip.is_unspecified()))
        }),
        (
            "containsIP",
            "cidr.containsIP(string)",
            text(),
            vec![text()],
            contains_ip,
        ),
        (
            "containsCIDR",
            "cidr.containsCIDR(string)",
            text(),
            vec![text()],
            contains_cidr,
        ),
        ("prefixLength", "cidr.prefixLength()", text(), vec![], |a| {
            map_network(&a, |_, length| Value::Int(length.into()))
        }),
    ]
}

fn globals() -> Vec<(&'static str, &'static str, Function)> {
    vec![
        ("quantity", "quantity(string)", quantity),
        ("isQuantity", "isQuantity(string)", |a| {
            test_string(&a, |t| Quantity::parse(t).is_ok())
        }),
        ("url", "url(string)", |a| {
            validate_string(a, "url", |t| Url::parse(t).is_some())
        }),
        ("isURL", "isURL(string)", |a| {
            test_string(&a, |t| Url::parse(t).is_some())
        }),
        ("ip", "ip(string)", |a| {
            validate_string(a, "ip", |t| t.parse::<IpAddr>().is_ok())
        }),
        ("ip.isCanonical", "ip.isCanonical(string)", |a| {
            test_string(&a, |t| {
                t.parse::<IpAddr>().is_ok_and(|ip| ip.to_string() == t)
            })
        }),
        ("isIP", "isIP(string)", |a| {
            test_string(&a, |t| t.parse::<IpAddr>().is_ok())
        }),
        ("cidr", "cidr(string)", |a| {
            validate_string(a, "cidr", |t| network(t).is_some())
        }),
        ("isCIDR", "isCIDR(string)", |a| {
            test_string(&a, |t| network(t).is_some())
        }),
    ]
}

pub(super) fn to_result<'b, 'v>(value: Value) -> CallResult<'b, 'v> {
    let boxed: Box<dyn Val> = value.try_into().map_err(|_| {
        ExecutionError::function_error("value", "cannot convert the result to a CEL value")
    })?;
    Ok(CowVal::Owned(boxed))
}

fn arg(args: &[CowVal<'_, '_>], index: usize) -> Result<Value, ExecutionError> {
    let value = args
        .get(index)
        .ok_or_else(ExecutionError::missing_argument_or_target)?;
    Value::try_from(value.as_ref())
}

pub(super) fn text(args: &[CowVal<'_, '_>], index: usize) -> Result<Arc<String>, ExecutionError> {
    match arg(args, index)? {
        Value::String(text) => Ok(text),
        other => Err(ExecutionError::unsupported_target_type(other)),
    }
}

fn list(args: &[CowVal<'_, '_>]) -> Result<Arc<Vec<Value>>, ExecutionError> {
    match arg(args, 0)? {
        Value::List(list) => Ok(list),
        other => Err(ExecutionError::unsupported_target_type(other)),
    }
}

fn order(a: &Value, b: &Value) -> Result<Ordering, ExecutionError> {
    a.partial_cmp(b)
        .ok_or_else(|| ExecutionError::ValuesNotComparable(a.clone(), b.clone()))
}

fn is_sorted<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let list = list(&args)?;
    for (a, b) in list.iter().zip(list.iter().skip(1)) {
        if order(a, b)?.is_gt() {
            return to_result(Value::Bool(false));
        }
    }
    to_result(Value::Bool(true))
}

fn sum<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let overflow = || ExecutionError::function_error("sum", "the sum is out of range");
    let mut total = Value::Int(0);
    for (index, item) in list(&args)?.iter().enumerate() {
        total = match (total, item) {
            (_, item) if index == 0 => item.clone(),
            (Value::Int(a), Value::Int(b)) => Value::Int(a.checked_add(*b).ok_or_else(overflow)?),
            (Value::UInt(a), Value::UInt(b)) => {
                Value::UInt(a.checked_add(*b).ok_or_else(overflow)?)
            }
            (Value::Float(a), Value::Float(b)) => Value::Float(a + b),
            (Value::Duration(a), Value::Duration(b)) => {
                Value::Duration(a.checked_add(b).ok_or_else(overflow)?)
            }
            (_, other) => return Err(ExecutionError::unsupported_target_type(other.clone())),
        };
    }
    to_result(total)
}

fn min<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    min_or_max(&args, "min", Ordering::is_lt)
}

fn max<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    min_or_max(&args, "max", Ordering::is_gt)
}

fn min_or_max<'b, 'v>(
    args: &[CowVal<'b, 'v>],
    name: &str,
    is_better: fn(Ordering) -> bool,
) -> CallResult<'b, 'v> {
    let list = list(args)?;
    let mut best: Option<&Value> = None;
    for item in list.iter() {
        if best
            .map(|b| order(item, b))
            .transpose()?
            .is_none_or(is_better)
        {
            best = Some(item);
        }
    }
    to_result(
        best.cloned()
            .ok_or_else(|| ExecutionError::function_error(name, "called on empty list"))?,
    )
}

fn index_of<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let (list, item) = (list(&args)?, arg(&args, 1)?);
    to_result(Value::Int(
        list.iter()
            .position(|v| *v == item)
            .and_then(|i| i64::try_from(i).ok())
            .unwrap_or(-1),
    ))
}

fn last_index_of<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let (list, item) = (list(&args)?, arg(&args, 1)?);
    to_result(Value::Int(
        list.iter()
            .rposition(|v| *v == item)
            .and_then(|i| i64::try_from(i).ok())
            .unwrap_or(-1),
    ))
}

fn compare_sets<'b, 'v>(
    args: &[CowVal<'b, 'v>],
    relation: fn(&[Value], &[Value]) -> bool,
) -> CallResult<'b, 'v> {
    let (first, second) = (list(args)?, list(args.get(1..).unwrap_or_default())?);
    to_result(Value::Bool(relation(&first, &second)))
}

fn is_superset(all: &[Value], some: &[Value]) -> bool {
    some.iter().all(|item| all.contains(item))
}

fn pattern(source: &str) -> Result<regex::Regex, ExecutionError> {
    regex::Regex::new(source).map_err(|e| ExecutionError::function_error("find", e))
}

fn find<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let (subject, source) = (text(&args, 0)?, text(&args, 1)?);
    to_result(Value::from(
        pattern(&source)?.find(&subject).map_or("", |m| m.as_str()),
    ))
}

fn find_all<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let (subject, source) = (text(&args, 0)?, text(&args, 1)?);
    to_result(Value::List(Arc::new(
        pattern(&source)?
            .find_iter(&subject)
            .map(|m| Value::from(m.as_str()))
            .collect(),
    )))
}

fn quantity_arg(args: &[CowVal<'_, '_>], index: usize) -> Result<Quantity, ExecutionError> {
    match arg(args, index)? {
        Value::String(text) => Quantity::parse(&text),
        Value::Int(int) => Quantity::parse(&int.to_string()),
        other => return Err(ExecutionError::unsupported_target_type(other)),
    }
    .map_err(|e| ExecutionError::function_error("quantity", e))
}

fn quantity<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    to_result(Value::from(quantity_arg(&args, 0)?.in_nanos()))
}

fn map_quantity<'b, 'v>(args: &[CowVal<'b, 'v>], map: fn(Quantity) -> Value) -> CallResult<'b, 'v> {
    to_result(map(quantity_arg(args, 0)?))
}

fn compare_quantities<'b, 'v>(
    args: Vec<CowVal<'b, 'v>>,
    predicate: fn(Ordering) -> bool,
) -> CallResult<'b, 'v> {
    let order = quantity_arg(&args, 0)?.partial_cmp(&quantity_arg(&args, 1)?);
    to_result(Value::Bool(order.is_some_and(predicate)))
}

fn compare_to<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let order = quantity_arg(&args, 0)?
        .partial_cmp(&quantity_arg(&args, 1)?)
        .unwrap_or(Ordering::Equal);
    to_result(Value::Int(order as i64))
}

fn combine_quantities<'b, 'v>(
    args: Vec<CowVal<'b, 'v>>,
    join: fn(Quantity, Quantity) -> Quantity,
) -> CallResult<'b, 'v> {
    to_result(Value::from(
        join(quantity_arg(&args, 0)?, quantity_arg(&args, 1)?).in_nanos(),
    ))
}

fn sign<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    map_quantity(&args, |q| {
        if q.is_negative() {
            Value::Int(-1)
        } else {
            Value::Int(i64::from(q.as_integer() != Some(0)))
        }
    })
}

fn as_integer<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let integer = quantity_arg(&args, 0)?.as_integer();
    to_result(Value::Int(integer.ok_or_else(|| {
        ExecutionError::function_error("asInteger", "cannot convert value to integer")
    })?))
}

fn test_string<'b, 'v>(args: &[CowVal<'b, 'v>], predicate: fn(&str) -> bool) -> CallResult<'b, 'v> {
    to_result(Value::Bool(predicate(&text(args, 0)?)))
}

fn validate_string<'b, 'v>(
    args: Vec<CowVal<'b, 'v>>,
    name: &str,
    predicate: fn(&str) -> bool,
) -> CallResult<'b, 'v> {
    let text = text(&args, 0)?;
    if predicate(&text) {
        to_result(Value::String(text))
    } else {
        Err(ExecutionError::function_error(
            name,
            format!("{text:?} is malformed"),
        ))
    }
}

fn map_ip<'b, 'v>(args: &[CowVal<'b, 'v>], map: fn(IpAddr) -> Value) -> CallResult<'b, 'v> {
    let ip = text(args, 0)?
        .parse()
        .map_err(|e| ExecutionError::function_error("ip", e))?;
    to_result(map(ip))
}

fn family<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    map_ip(&args, |ip| Value::Int(if ip.is_ipv4() { 4 } else { 6 }))
}

/// Parses a CIDR into its address and prefix length.
fn network(text: &str) -> Option<(IpAddr, u32)> {
    let (address, length) = text.split_once('/')?;
    let address: IpAddr = address.parse().ok()?;
    let length: u32 = length.parse().ok()?;
    (length <= if address.is_ipv4() { 32 } else { 128 }).then_some((address, length))
}

fn contains_ip<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let malformed =
        || ExecutionError::function_error("containsIP", "the network or the address is malformed");
    let (address, length) = network(&text(&args, 0)?).ok_or_else(malformed)?;
    let ip: IpAddr = text(&args, 1)?.parse().map_err(|_| malformed())?;
    to_result(Value::Bool(has_same_prefix(address, ip, length)))
}

fn contains_cidr<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let malformed = || ExecutionError::function_error("containsCIDR", "a network is malformed");
    let (outer, length) = network(&text(&args, 0)?).ok_or_else(malformed)?;
    let (inner, inner_length) = network(&text(&args, 1)?).ok_or_else(malformed)?;
    to_result(Value::Bool(
        inner_length >= length && has_same_prefix(outer, inner, length),
    ))
}

/// Returns whether two addresses have the same family and the same first `length` bits.
fn has_same_prefix(first: IpAddr, second: IpAddr, length: u32) -> bool {
    masked(first, length) == masked(second, length)
}

fn map_network<'b, 'v>(
    args: &[CowVal<'b, 'v>],
    map: fn(IpAddr, u32) -> Value,
) -> CallResult<'b, 'v> {
    let (address, length) = network(&text(args, 0)?)
        .ok_or_else(|| ExecutionError::function_error("cidr", "the network is malformed"))?;
    to_result(map(address, length))
}

/// Keeps the first `length` bits of an address.
fn masked(ip: IpAddr, length: u32) -> IpAddr {
    match ip {
        IpAddr::V4(ip) => IpAddr::V4((ip.to_bits() & !u32::MAX.unbounded_shr(length)).into()),
        IpAddr::V6(ip) => IpAddr::V6((ip.to_bits() & !u128::MAX.unbounded_shr(length)).into()),
    }
}

fn is_global_unicast(ip: IpAddr) -> bool {
    !(ip.is_unspecified()
        || ip.is_loopback()
        || ip.is_multicast()
        || ip == std::net::Ipv4Addr::BROADCAST
        || is_link_local_unicast(ip))
}

fn is_link_local_unicast(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    }
}

fn is_link_local_multicast(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => matches!(ip.octets(), [224, 0, 0, _]),
        IpAddr::V6(ip) => matches!(ip.octets(), [0xff, scope, ..] if scope & 0xf == 2),
    }
}

/// The parts of an absolute URL or an absolute path.
#[derive(Clone, Copy)]
struct Url<'a> {
    scheme: &'a str,
    host: &'a str,
    path: &'a str,
}

impl<'a> Url<'a> {
    fn parse(text: &'a str) -> Option<Url<'a>> {
        if text.chars().any(|c| c.is_whitespace() || c.is_control()) {
            return None;
        }
        let text = text.split(['?', '#']).next().unwrap_or_default();
        if text.starts_with('/') {
            return Some(Url {
                scheme: "",
                host: "",
                path: text,
            });
        }
        let (scheme, rest) = text.split_once("://")?;
        let has_valid_scheme = scheme.starts_with(|c: char| c.is_ascii_alphabetic())
            && scheme
                .bytes()
                .all(|b| b.is_ascii_alphanumeric() || matches!(b, b'+' | b'-' | b'.'));
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let host = host.rsplit('@').next().unwrap_or_default();
        has_valid_scheme.then_some(Url { scheme, host, path })
    }

    fn hostname(self) -> &'a str {
        match self.host.strip_prefix('[').and_then(|h| h.split_once(']')) {
            Some((inner, _)) => inner,
            None => self.host.split(':').next().unwrap_or_default(),
        }
    }

    fn port(self) -> &'a str {
        let after = self.host.rsplit(']').next().unwrap_or_default();
        after.rsplit_once(':').map_or("", |(_, port)| port)
    }
}

fn url_part<'b, 'v>(args: &[CowVal<'b, 'v>], part: fn(Url<'_>) -> &str) -> CallResult<'b, 'v> {
    let text = text(args, 0)?;
    let url = Url::parse(&text)
        .ok_or_else(|| ExecutionError::function_error("url", "the URL is malformed"))?;
    to_result(Value::from(part(url)))
}

fn query<'b, 'v>(args: Vec<CowVal<'b, 'v>>) -> CallResult<'b, 'v> {
    let url = text(&args, 0)?;
    let without_fragment = url.split('#').next().unwrap_or_default();
    let (_, query) = without_fragment.split_once('?').unwrap_or_default();
    let mut values: HashMap<String, Vec<String>> = HashMap::new();
    for (name, value) in form_urlencoded::parse(query.as_bytes()).into_owned() {
        values.entry(name).or_default().push(value);
    }
    to_result(Value::from(values))
}
