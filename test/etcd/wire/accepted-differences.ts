/** Every known difference from etcd on the wire. A difference that no row matches fails the test. */

/** Patterns for the name of a scenario, and for one of its differences as compare.ts formats them. */
export type Match = readonly [scenario: RegExp, difference: RegExp];

export type AcceptedDifference = {
  /** An item under "Wire protocol" in docs/reference/etcd-api.md, which links here for the reasons. */
  readonly behavior: string;
  readonly reason: string;
  /** Each must occur, so that a row cannot outlive its difference. */
  readonly matches: readonly Match[];
};

const ANY = /^/;

export const acceptedDifferences: readonly AcceptedDifference[] = [
  {
    behavior:
      'A half-closed watch stream without watches ends. With `quorate etcd`, a gRPC stream that has canceled a watch stays open, as all streams do in etcd.',
    reason: 'A script whose watch is refused would hang.',
    matches: [
      [
        /^(gRPC|POST) Watch.Watch: (invalid request|as guest|invalid token|no token|half-close)/,
        /^end: "open" ->|^trailers.grpc-\w+: none -> "0?"/,
      ],
      [/Watch.Watch: half-close/, /^status: null -> 200|^headers.\S+ none ->/],
      [/^POST Watch.Watch: last watch canceled/, /^end: "open" -> "complete"/],
    ],
  },
  {
    behavior: 'Lock and election errors have the same codes as in other services. etcd returns `Unknown`, or HTTP 500.',
    reason: 'The messages are the same, and the code tells a client whether to retry.',
    matches: [[/ (Lock|Election)\./, /^(headers.grpc-status: "2"|status: 500|messages.0.code: 2) ->/]],
  },
  {
    behavior: 'With authentication, `Observe` keeps running or returns an error. etcd ends it with `OK`.',
    reason: 'An observer must notice that it gets no updates.',
    matches: [
      [/Election.Observe: (as guest|invalid token|no token)/, /^outcome: OK ->/],
      [/Election.Observe: as root/, /^end: .* -> "open"|^trailers.* -> none/],
    ],
  },
  {
    behavior:
      'The header of a `Campaign` that waited has the revision at which it won. etcd reports the one at which it started.',
    reason: '`leader.rev` is the same.',
    matches: [[/Election.Campaign: predecessor leaves/, /^messages.0.header.revision: "\d+" -> "/]],
  },
  {
    behavior: '`Cluster` responses have a revision, and `Snapshot` and `MoveLeader` responses have a header.',
    reason: 'Clients can ignore them.',
    matches: [
      [/ Cluster\./, /^messages.0.header.revision: none ->/],
      [/Maintenance.MoveLeader/, /^messages.0(.header.\w+: none ->|: \{\} -> none)/],
      [/Maintenance.Snapshot/, /^messages.0.(result.)?header.\w+: none ->/],
    ],
  },
  {
    behavior:
      "A snapshot's `remaining_bytes` is a lower bound, and reaches 0 with the checksum, one message later than in etcd.",
    reason: 'The member generates the file while it sends it.',
    matches: [[/Maintenance.Snapshot/, /^messages.1.(result.)?(blob|version): .* -> none/]],
  },
  {
    behavior: '`Downgrade` fails, and `Status` has no `downgradeInfo`.',
    reason: 'A cluster never returns to an older data format.',
    matches: [
      [/Maintenance.Downgrade: (valid|as root)/, /^outcome: OK -> InvalidArgument/],
      [/Maintenance.Status/, /^messages.0.downgradeInfo: \{\} -> none/],
    ],
  },
  {
    behavior: '`AuthEnable` raises the auth revision.',
    reason: 'Every change to the authentication state has its own revision.',
    matches: [[/Auth.AuthStatus/, /^messages.0.authRevision: "\d+" -> "/]],
  },
  {
    behavior: '`AuthStatus` ignores an invalid token.',
    reason: 'The call requires no token.',
    matches: [[/Auth.AuthStatus: invalid token/, /^outcome: Unauthenticated -> OK/]],
  },
  {
    behavior: 'Members serve gRPC reflection.',
    reason: '`grpcurl` needs no `.proto` files.',
    matches: [[/ ServerReflection\./, /^outcome: Unimplemented -> OK|^headers.grpc-\w+: "(12"|unknown service)/]],
  },
  {
    behavior:
      'Errors for malformed protobuf or JSON have other texts. A gRPC call without a message fails with `Internal`, not `Unknown: EOF`.',
    reason: "etcd's texts come from Go libraries.",
    matches: [
      [/: malformed request/, /^(headers.grpc-message|messages.0.message): ".*" -> "/],
      [/^gRPC .*: half-close/, /^headers.grpc-(status: "2" -> "13"|message: ".+" -> "grpc: the call ended)/],
    ],
  },
  {
    behavior:
      'The gRPC content type never has a subtype, and the error for an unknown encoding has `grpc-accept-encoding`.',
    reason: 'gRPC allows both.',
    matches: [
      [/: content subtype/, /^headers.content-type: .* -> "application\/grpc"/],
      [/: unknown encoding/, /^headers.grpc-accept-encoding: none ->/],
    ],
  },
  {
    behavior:
      'The gateway adds `Cache-Control`, `Connection`, `Keep-Alive` and `X-Content-Type-Options`, and omits `Grpc-Metadata-Content-Type`.',
    reason: 'The added headers are for proxies and browsers. The gateway makes no gRPC call.',
    matches: [
      [/^POST/, /^headers.(cache-control|connection|keep-alive|x-content-type-options): none ->/],
      [/^POST/, /^headers.grpc-metadata-content-type: .* -> none/],
    ],
  },
  {
    behavior: '`WWW-Authenticate` is `Bearer`. etcd repeats the error message there.',
    reason: 'HTTP requires a scheme.',
    matches: [[/^POST .*: invalid token/, /^headers.www-authenticate: .* -> "Bearer"/]],
  },
  {
    behavior: 'Some responses have a `Content-Length` where etcd sends chunks.',
    reason: 'HTTP clients accept both.',
    matches: [[/^POST/, /^headers.(content-length: none ->|transfer-encoding: "chunked" -> none)/]],
  },
  {
    behavior:
      'JSON errors have [more fields](#json-gateway). On a WebSocket, they always have the form of a stream error.',
    reason: 'Clients for etcd 3.5 read those fields.',
    matches: [
      [/^(POST|WebSocket)/, /^messages.0.(error|details|error.(details|grpc_code|http_code|http_status)): none ->/],
      [/^WebSocket .*: malformed request/, /^messages.0.(error.)?(code|message):/],
    ],
  },
  {
    behavior:
      'Malformed JSON ends a stream with an error. That includes a `ping` text on a WebSocket, so use ping frames.',
    reason: 'etcd silently ignores all later requests.',
    matches: [
      [/(Watch.Watch|Lease.LeaseKeepAlive): (malformed request|text heartbeat)/, /^outcome: OK -> InvalidArgument/],
    ],
  },
  {
    behavior: 'The gateway rejects unknown enum names.',
    reason: 'etcd uses the default, so a typo changes the meaning of a request.',
    matches: [[/: unknown enum name/, /^outcome: OK -> InvalidArgument/]],
  },
  {
    behavior: 'An integer with an exponent must be a JSON number below 2^53.',
    reason: 'A larger one has usually been rounded, and would name another lease.',
    matches: [[/: quoted integer with an exponent/, /^messages.0.(code: 11 -> 3|message:)/]],
  },
  {
    behavior: 'A method other than `POST` gets 405, not 501.',
    reason: 'Proxies count 501 as a server failure.',
    matches: [[/: wrong method/, /^status: 501 -> 405/]],
  },
  {
    behavior: 'A request whose lines end with a bare LF gets 400.',
    reason: 'Lenient parsing enables request smuggling.',
    matches: [[/: bare line feeds/, /^outcome: OK -> HTTP 400/]],
  },
  {
    behavior: "There is no `/debug/vars`, and `/metrics` has only [some of etcd's metrics](metrics.md#etcd-metrics).",
    reason: "Members do not run Go, and serve the metrics that etcd's alerts and dashboard use.",
    matches: [[/: expvar/, /^outcome: OK -> HTTP 404/]],
  },
  {
    behavior: 'The gateway also reads a plain `token` header, and `Authorization` on a WebSocket.',
    reason: 'The same headers work on every transport.',
    matches: [
      [/^POST .*: token: TOKEN/, /^outcome: InvalidArgument -> OK/],
      [/^WebSocket .*: authorization: TOKEN/, /^messages.0.result.(watch_id|canceled|cancel_reason): .* -> none/],
    ],
  },
  {
    behavior:
      'Without `--cors` and authentication, the gateway rejects pages of other origins, and sends no CORS headers.',
    reason: 'Any web page could read and erase the keys.',
    matches: [
      [/^POST/, /^headers.access-control-allow-\w+: .* -> none/],
      [/: other origin/, /^outcome: OK -> PermissionDenied/],
    ],
  },
  {
    behavior: 'A WebSocket ignores a `token` cookie.',
    reason: 'Browsers also send cookies on behalf of other sites.',
    matches: [[/: cookie: token=TOKEN/, /^messages.0.result.(watch_id|canceled|cancel_reason):/]],
  },
  {
    behavior: 'A WebSocket on a unary path gets 405.',
    reason: 'A `POST` does the same. etcd 3.6 serves the WebSocket, but 3.7 never responds.',
    matches: [[/^WebSocket .*: unary call/, /^outcome: OK -> HTTP 405/]],
  },
  {
    behavior: 'A JSON document cannot span WebSocket messages.',
    reason: 'The size limit applies to a message, which can have several frames.',
    matches: [[/: document in two messages/, /^outcome: OK -> InvalidArgument/]],
  },
  {
    behavior: 'A WebSocket ends with a close frame. etcd drops the connection.',
    reason: 'A client can tell the end from a network failure.',
    matches: [[/^WebSocket/, /^end: "close 1006" -> "close 1000"/]],
  },
];

/** These depend on the patch release of etcd, or on the Go that built it. */
export const buildDifferences: readonly Match[] = [
  [/Maintenance.(Status|Snapshot)/, /^messages.0.(result.)?(version|storageVersion): "3[\d.]+" -> "3/],
  [/: double slash/, /^status: 301 -> 307/],
];

/** Quorate follows etcd 3.7 here, so these are accepted only from an older etcd. */
export const differencesBefore37: readonly Match[] = [
  [/KV.RangeStream/, /^outcome: Unimplemented -> OK|^headers.grpc-\w+: "(12"|unknown method)/],
  // etcd 3.7 checks permissions for more calls, and no longer reserves two others for root.
  [/(KV.Compact|Lease.LeaseLeases): as guest/, /^outcome: OK -> PermissionDenied/],
  [/(KV.Compact|Lease.\w+|Cluster.MemberList|Maintenance.Alarm): (invalid|no) token/, /^outcome: OK ->/],
  [/Maintenance.Status: as guest|Auth.AuthStatus: (as guest|no token)/, /^outcome: \w+ -> OK/],
  // etcd 3.6 rejects the prefix `Bearer`, which its WebSocket proxy adds to every token.
  [/: authorization: Bearer TOKEN/, /^outcome: Unauthenticated -> OK/],
  [/^WebSocket .*: as (root|guest)/, ANY],
];

/** For a call with one request, etcd 3.7 waits for the end of the body, which a WebSocket cannot signal. */
export const HANGS_SINCE_37: RegExp = /^WebSocket (?!Watch.Watch|Lease.LeaseKeepAlive)/;
