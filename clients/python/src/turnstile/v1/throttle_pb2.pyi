import datetime

from google.protobuf import duration_pb2 as _duration_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Dimension(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    DIMENSION_UNSPECIFIED: _ClassVar[Dimension]
    DIMENSION_UNITS: _ClassVar[Dimension]
    DIMENSION_TOKENS: _ClassVar[Dimension]
    DIMENSION_INPUT_TOKENS: _ClassVar[Dimension]
    DIMENSION_OUTPUT_TOKENS: _ClassVar[Dimension]

class Algorithm(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ALGORITHM_UNSPECIFIED: _ClassVar[Algorithm]
    ALGORITHM_SLIDING_WINDOW: _ClassVar[Algorithm]
    ALGORITHM_TOKEN_BUCKET: _ClassVar[Algorithm]
    ALGORITHM_LEAKY_BUCKET: _ClassVar[Algorithm]
    ALGORITHM_GCRA_VIRTUAL: _ClassVar[Algorithm]
    ALGORITHM_GCRA_CONTINUOUS: _ClassVar[Algorithm]

class Period(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    PERIOD_UNSPECIFIED: _ClassVar[Period]
    PERIOD_HOUR: _ClassVar[Period]
    PERIOD_DAY: _ClassVar[Period]
    PERIOD_MONTH: _ClassVar[Period]

class JobCall(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    JOB_CALL_UNSPECIFIED: _ClassVar[JobCall]
    JOB_CALL_FIRST: _ClassVar[JobCall]
    JOB_CALL_LATER: _ClassVar[JobCall]
    JOB_CALL_LOOK: _ClassVar[JobCall]

class LimitOrigin(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    LIMIT_ORIGIN_UNSPECIFIED: _ClassVar[LimitOrigin]
    LIMIT_ORIGIN_REQUEST: _ClassVar[LimitOrigin]
    LIMIT_ORIGIN_OTHER_CALLER: _ClassVar[LimitOrigin]
    LIMIT_ORIGIN_OPERATOR: _ClassVar[LimitOrigin]

class Outcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    OUTCOME_UNSPECIFIED: _ClassVar[Outcome]
    OUTCOME_GRANTED: _ClassVar[Outcome]
    OUTCOME_THROTTLED: _ClassVar[Outcome]
    OUTCOME_DEFERRED: _ClassVar[Outcome]

class RenewalOutcome(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    RENEWAL_OUTCOME_UNSPECIFIED: _ClassVar[RenewalOutcome]
    RENEWAL_OUTCOME_RENEWED: _ClassVar[RenewalOutcome]
    RENEWAL_OUTCOME_NOT_HELD: _ClassVar[RenewalOutcome]
    RENEWAL_OUTCOME_UNANSWERED: _ClassVar[RenewalOutcome]

class CauseKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    CAUSE_KIND_UNSPECIFIED: _ClassVar[CauseKind]
    CAUSE_KIND_LIMIT: _ClassVar[CauseKind]
    CAUSE_KIND_RESERVE: _ClassVar[CauseKind]
    CAUSE_KIND_PACE: _ClassVar[CauseKind]
    CAUSE_KIND_PAUSE: _ClassVar[CauseKind]
    CAUSE_KIND_COLD_START: _ClassVar[CauseKind]
    CAUSE_KIND_FAILOVER: _ClassVar[CauseKind]
    CAUSE_KIND_SILENT_CALLER: _ClassVar[CauseKind]
    CAUSE_KIND_QUEUE: _ClassVar[CauseKind]
    CAUSE_KIND_BUDGET: _ClassVar[CauseKind]
DIMENSION_UNSPECIFIED: Dimension
DIMENSION_UNITS: Dimension
DIMENSION_TOKENS: Dimension
DIMENSION_INPUT_TOKENS: Dimension
DIMENSION_OUTPUT_TOKENS: Dimension
ALGORITHM_UNSPECIFIED: Algorithm
ALGORITHM_SLIDING_WINDOW: Algorithm
ALGORITHM_TOKEN_BUCKET: Algorithm
ALGORITHM_LEAKY_BUCKET: Algorithm
ALGORITHM_GCRA_VIRTUAL: Algorithm
ALGORITHM_GCRA_CONTINUOUS: Algorithm
PERIOD_UNSPECIFIED: Period
PERIOD_HOUR: Period
PERIOD_DAY: Period
PERIOD_MONTH: Period
JOB_CALL_UNSPECIFIED: JobCall
JOB_CALL_FIRST: JobCall
JOB_CALL_LATER: JobCall
JOB_CALL_LOOK: JobCall
LIMIT_ORIGIN_UNSPECIFIED: LimitOrigin
LIMIT_ORIGIN_REQUEST: LimitOrigin
LIMIT_ORIGIN_OTHER_CALLER: LimitOrigin
LIMIT_ORIGIN_OPERATOR: LimitOrigin
OUTCOME_UNSPECIFIED: Outcome
OUTCOME_GRANTED: Outcome
OUTCOME_THROTTLED: Outcome
OUTCOME_DEFERRED: Outcome
RENEWAL_OUTCOME_UNSPECIFIED: RenewalOutcome
RENEWAL_OUTCOME_RENEWED: RenewalOutcome
RENEWAL_OUTCOME_NOT_HELD: RenewalOutcome
RENEWAL_OUTCOME_UNANSWERED: RenewalOutcome
CAUSE_KIND_UNSPECIFIED: CauseKind
CAUSE_KIND_LIMIT: CauseKind
CAUSE_KIND_RESERVE: CauseKind
CAUSE_KIND_PACE: CauseKind
CAUSE_KIND_PAUSE: CauseKind
CAUSE_KIND_COLD_START: CauseKind
CAUSE_KIND_FAILOVER: CauseKind
CAUSE_KIND_SILENT_CALLER: CauseKind
CAUSE_KIND_QUEUE: CauseKind
CAUSE_KIND_BUDGET: CauseKind

class ConnectionKey(_message.Message):
    __slots__ = ("platform", "connection", "scope")
    PLATFORM_FIELD_NUMBER: _ClassVar[int]
    CONNECTION_FIELD_NUMBER: _ClassVar[int]
    SCOPE_FIELD_NUMBER: _ClassVar[int]
    platform: str
    connection: str
    scope: str
    def __init__(self, platform: _Optional[str] = ..., connection: _Optional[str] = ..., scope: _Optional[str] = ...) -> None: ...

class Scope(_message.Message):
    __slots__ = ("name", "limits", "cost")
    NAME_FIELD_NUMBER: _ClassVar[int]
    LIMITS_FIELD_NUMBER: _ClassVar[int]
    COST_FIELD_NUMBER: _ClassVar[int]
    name: str
    limits: _containers.RepeatedCompositeFieldContainer[RateLimit]
    cost: int
    def __init__(self, name: _Optional[str] = ..., limits: _Optional[_Iterable[_Union[RateLimit, _Mapping]]] = ..., cost: _Optional[int] = ...) -> None: ...

class RateLimit(_message.Message):
    __slots__ = ("request_count", "window", "dimension", "delivery_bound", "guard", "algorithm", "headroom", "max_concurrent", "lease", "per", "time_zone", "follow")
    REQUEST_COUNT_FIELD_NUMBER: _ClassVar[int]
    WINDOW_FIELD_NUMBER: _ClassVar[int]
    DIMENSION_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_BOUND_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    ALGORITHM_FIELD_NUMBER: _ClassVar[int]
    HEADROOM_FIELD_NUMBER: _ClassVar[int]
    MAX_CONCURRENT_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    PER_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    FOLLOW_FIELD_NUMBER: _ClassVar[int]
    request_count: int
    window: _duration_pb2.Duration
    dimension: Dimension
    delivery_bound: _duration_pb2.Duration
    guard: _duration_pb2.Duration
    algorithm: Algorithm
    headroom: Headroom
    max_concurrent: int
    lease: _duration_pb2.Duration
    per: Period
    time_zone: str
    follow: Follow
    def __init__(self, request_count: _Optional[int] = ..., window: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., dimension: _Optional[_Union[Dimension, str]] = ..., delivery_bound: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., guard: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., algorithm: _Optional[_Union[Algorithm, str]] = ..., headroom: _Optional[_Union[Headroom, _Mapping]] = ..., max_concurrent: _Optional[int] = ..., lease: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., per: _Optional[_Union[Period, str]] = ..., time_zone: _Optional[str] = ..., follow: _Optional[_Union[Follow, _Mapping]] = ...) -> None: ...

class Follow(_message.Message):
    __slots__ = ("leave_percent", "up_to", "source")
    LEAVE_PERCENT_FIELD_NUMBER: _ClassVar[int]
    UP_TO_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    leave_percent: int
    up_to: int
    source: str
    def __init__(self, leave_percent: _Optional[int] = ..., up_to: _Optional[int] = ..., source: _Optional[str] = ...) -> None: ...

class Headroom(_message.Message):
    __slots__ = ("reserve", "up_to_niceness", "pace")
    RESERVE_FIELD_NUMBER: _ClassVar[int]
    UP_TO_NICENESS_FIELD_NUMBER: _ClassVar[int]
    PACE_FIELD_NUMBER: _ClassVar[int]
    reserve: int
    up_to_niceness: int
    pace: bool
    def __init__(self, reserve: _Optional[int] = ..., up_to_niceness: _Optional[int] = ..., pace: _Optional[bool] = ...) -> None: ...

class Acquire(_message.Message):
    __slots__ = ("request_id", "key", "limits", "niceness", "cost", "tokens", "input_tokens", "output_tokens", "timeout", "max_wait", "waited", "attempt", "defer_after", "ticket", "scopes", "fairness_key", "fairness_weight", "label", "job_call", "lateness", "made_at_nanos")
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LIMITS_FIELD_NUMBER: _ClassVar[int]
    NICENESS_FIELD_NUMBER: _ClassVar[int]
    COST_FIELD_NUMBER: _ClassVar[int]
    TOKENS_FIELD_NUMBER: _ClassVar[int]
    INPUT_TOKENS_FIELD_NUMBER: _ClassVar[int]
    OUTPUT_TOKENS_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_FIELD_NUMBER: _ClassVar[int]
    MAX_WAIT_FIELD_NUMBER: _ClassVar[int]
    WAITED_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    DEFER_AFTER_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    SCOPES_FIELD_NUMBER: _ClassVar[int]
    FAIRNESS_KEY_FIELD_NUMBER: _ClassVar[int]
    FAIRNESS_WEIGHT_FIELD_NUMBER: _ClassVar[int]
    LABEL_FIELD_NUMBER: _ClassVar[int]
    JOB_CALL_FIELD_NUMBER: _ClassVar[int]
    LATENESS_FIELD_NUMBER: _ClassVar[int]
    MADE_AT_NANOS_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    key: ConnectionKey
    limits: _containers.RepeatedCompositeFieldContainer[RateLimit]
    niceness: int
    cost: int
    tokens: int
    input_tokens: int
    output_tokens: int
    timeout: _duration_pb2.Duration
    max_wait: _duration_pb2.Duration
    waited: _duration_pb2.Duration
    attempt: int
    defer_after: _duration_pb2.Duration
    ticket: str
    scopes: _containers.RepeatedCompositeFieldContainer[Scope]
    fairness_key: str
    fairness_weight: int
    label: str
    job_call: JobCall
    lateness: _duration_pb2.Duration
    made_at_nanos: int
    def __init__(self, request_id: _Optional[str] = ..., key: _Optional[_Union[ConnectionKey, _Mapping]] = ..., limits: _Optional[_Iterable[_Union[RateLimit, _Mapping]]] = ..., niceness: _Optional[int] = ..., cost: _Optional[int] = ..., tokens: _Optional[int] = ..., input_tokens: _Optional[int] = ..., output_tokens: _Optional[int] = ..., timeout: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., max_wait: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., waited: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., attempt: _Optional[int] = ..., defer_after: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., ticket: _Optional[str] = ..., scopes: _Optional[_Iterable[_Union[Scope, _Mapping]]] = ..., fairness_key: _Optional[str] = ..., fairness_weight: _Optional[int] = ..., label: _Optional[str] = ..., job_call: _Optional[_Union[JobCall, str]] = ..., lateness: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., made_at_nanos: _Optional[int] = ...) -> None: ...

class Margin(_message.Message):
    __slots__ = ("delivery", "guard")
    DELIVERY_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    delivery: _duration_pb2.Duration
    guard: _duration_pb2.Duration
    def __init__(self, delivery: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., guard: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class Grant(_message.Message):
    __slots__ = ("request_id", "arrival", "grant_number", "waited", "start_within", "margin", "owner_generation", "requeued_at", "permit", "is_scoped", "lease", "wants_readings")
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ARRIVAL_FIELD_NUMBER: _ClassVar[int]
    GRANT_NUMBER_FIELD_NUMBER: _ClassVar[int]
    WAITED_FIELD_NUMBER: _ClassVar[int]
    START_WITHIN_FIELD_NUMBER: _ClassVar[int]
    MARGIN_FIELD_NUMBER: _ClassVar[int]
    OWNER_GENERATION_FIELD_NUMBER: _ClassVar[int]
    REQUEUED_AT_FIELD_NUMBER: _ClassVar[int]
    PERMIT_FIELD_NUMBER: _ClassVar[int]
    IS_SCOPED_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    WANTS_READINGS_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    arrival: int
    grant_number: int
    waited: _duration_pb2.Duration
    start_within: _duration_pb2.Duration
    margin: Margin
    owner_generation: int
    requeued_at: int
    permit: bytes
    is_scoped: bool
    lease: _duration_pb2.Duration
    wants_readings: bool
    def __init__(self, request_id: _Optional[str] = ..., arrival: _Optional[int] = ..., grant_number: _Optional[int] = ..., waited: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., start_within: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., margin: _Optional[_Union[Margin, _Mapping]] = ..., owner_generation: _Optional[int] = ..., requeued_at: _Optional[int] = ..., permit: _Optional[bytes] = ..., is_scoped: _Optional[bool] = ..., lease: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., wants_readings: _Optional[bool] = ...) -> None: ...

class Blocker(_message.Message):
    __slots__ = ("limit", "origin", "is_paused", "scope", "count_in_force", "is_cold_start")
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    IS_PAUSED_FIELD_NUMBER: _ClassVar[int]
    SCOPE_FIELD_NUMBER: _ClassVar[int]
    COUNT_IN_FORCE_FIELD_NUMBER: _ClassVar[int]
    IS_COLD_START_FIELD_NUMBER: _ClassVar[int]
    limit: RateLimit
    origin: LimitOrigin
    is_paused: bool
    scope: str
    count_in_force: int
    is_cold_start: bool
    def __init__(self, limit: _Optional[_Union[RateLimit, _Mapping]] = ..., origin: _Optional[_Union[LimitOrigin, str]] = ..., is_paused: _Optional[bool] = ..., scope: _Optional[str] = ..., count_in_force: _Optional[int] = ..., is_cold_start: _Optional[bool] = ...) -> None: ...

class AcquireRequest(_message.Message):
    __slots__ = ("acquire",)
    ACQUIRE_FIELD_NUMBER: _ClassVar[int]
    acquire: Acquire
    def __init__(self, acquire: _Optional[_Union[Acquire, _Mapping]] = ...) -> None: ...

class AcquireResponse(_message.Message):
    __slots__ = ("outcome", "grant", "retry_after", "blocked_by", "ticket")
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    GRANT_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_FIELD_NUMBER: _ClassVar[int]
    BLOCKED_BY_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    outcome: Outcome
    grant: Grant
    retry_after: _duration_pb2.Duration
    blocked_by: Blocker
    ticket: str
    def __init__(self, outcome: _Optional[_Union[Outcome, str]] = ..., grant: _Optional[_Union[Grant, _Mapping]] = ..., retry_after: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., blocked_by: _Optional[_Union[Blocker, _Mapping]] = ..., ticket: _Optional[str] = ...) -> None: ...

class TryAcquireRequest(_message.Message):
    __slots__ = ("acquire",)
    ACQUIRE_FIELD_NUMBER: _ClassVar[int]
    acquire: Acquire
    def __init__(self, acquire: _Optional[_Union[Acquire, _Mapping]] = ...) -> None: ...

class TryAcquireResponse(_message.Message):
    __slots__ = ("outcome", "grant", "retry_after", "blocked_by")
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    GRANT_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_FIELD_NUMBER: _ClassVar[int]
    BLOCKED_BY_FIELD_NUMBER: _ClassVar[int]
    outcome: Outcome
    grant: Grant
    retry_after: _duration_pb2.Duration
    blocked_by: Blocker
    def __init__(self, outcome: _Optional[_Union[Outcome, str]] = ..., grant: _Optional[_Union[Grant, _Mapping]] = ..., retry_after: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., blocked_by: _Optional[_Union[Blocker, _Mapping]] = ...) -> None: ...

class GiveBackRequest(_message.Message):
    __slots__ = ("permit",)
    PERMIT_FIELD_NUMBER: _ClassVar[int]
    permit: bytes
    def __init__(self, permit: _Optional[bytes] = ...) -> None: ...

class GiveBackResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ObserveRequest(_message.Message):
    __slots__ = ("permit", "status", "headers", "readings", "max_pause")
    PERMIT_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    READINGS_FIELD_NUMBER: _ClassVar[int]
    MAX_PAUSE_FIELD_NUMBER: _ClassVar[int]
    permit: bytes
    status: int
    headers: _containers.RepeatedCompositeFieldContainer[ResponseHeader]
    readings: _containers.RepeatedCompositeFieldContainer[Reading]
    max_pause: _duration_pb2.Duration
    def __init__(self, permit: _Optional[bytes] = ..., status: _Optional[int] = ..., headers: _Optional[_Iterable[_Union[ResponseHeader, _Mapping]]] = ..., readings: _Optional[_Iterable[_Union[Reading, _Mapping]]] = ..., max_pause: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class ResponseHeader(_message.Message):
    __slots__ = ("name", "value")
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: str
    def __init__(self, name: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class Reading(_message.Message):
    __slots__ = ("dimension", "limit", "remaining", "refill_per_second", "reset_seconds", "source")
    DIMENSION_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    REMAINING_FIELD_NUMBER: _ClassVar[int]
    REFILL_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    RESET_SECONDS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    dimension: Dimension
    limit: float
    remaining: float
    refill_per_second: float
    reset_seconds: float
    source: str
    def __init__(self, dimension: _Optional[_Union[Dimension, str]] = ..., limit: _Optional[float] = ..., remaining: _Optional[float] = ..., refill_per_second: _Optional[float] = ..., reset_seconds: _Optional[float] = ..., source: _Optional[str] = ...) -> None: ...

class ObserveResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class EndHoldRequest(_message.Message):
    __slots__ = ("permit",)
    PERMIT_FIELD_NUMBER: _ClassVar[int]
    permit: bytes
    def __init__(self, permit: _Optional[bytes] = ...) -> None: ...

class EndHoldResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class RenewRequest(_message.Message):
    __slots__ = ("permits",)
    PERMITS_FIELD_NUMBER: _ClassVar[int]
    permits: _containers.RepeatedScalarFieldContainer[bytes]
    def __init__(self, permits: _Optional[_Iterable[bytes]] = ...) -> None: ...

class RenewResponse(_message.Message):
    __slots__ = ("renewals",)
    RENEWALS_FIELD_NUMBER: _ClassVar[int]
    renewals: _containers.RepeatedCompositeFieldContainer[Renewal]
    def __init__(self, renewals: _Optional[_Iterable[_Union[Renewal, _Mapping]]] = ...) -> None: ...

class Renewal(_message.Message):
    __slots__ = ("outcome", "lease")
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    outcome: RenewalOutcome
    lease: _duration_pb2.Duration
    def __init__(self, outcome: _Optional[_Union[RenewalOutcome, str]] = ..., lease: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class ReleaseRequest(_message.Message):
    __slots__ = ("permit",)
    PERMIT_FIELD_NUMBER: _ClassVar[int]
    permit: bytes
    def __init__(self, permit: _Optional[bytes] = ...) -> None: ...

class ReleaseResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ReconcileRequest(_message.Message):
    __slots__ = ("permit", "usage")
    PERMIT_FIELD_NUMBER: _ClassVar[int]
    USAGE_FIELD_NUMBER: _ClassVar[int]
    permit: bytes
    usage: Usage
    def __init__(self, permit: _Optional[bytes] = ..., usage: _Optional[_Union[Usage, _Mapping]] = ...) -> None: ...

class Usage(_message.Message):
    __slots__ = ("tokens", "input_tokens", "output_tokens")
    TOKENS_FIELD_NUMBER: _ClassVar[int]
    INPUT_TOKENS_FIELD_NUMBER: _ClassVar[int]
    OUTPUT_TOKENS_FIELD_NUMBER: _ClassVar[int]
    tokens: int
    input_tokens: int
    output_tokens: int
    def __init__(self, tokens: _Optional[int] = ..., input_tokens: _Optional[int] = ..., output_tokens: _Optional[int] = ...) -> None: ...

class TokenCount(_message.Message):
    __slots__ = ("tokens", "input_tokens", "output_tokens")
    TOKENS_FIELD_NUMBER: _ClassVar[int]
    INPUT_TOKENS_FIELD_NUMBER: _ClassVar[int]
    OUTPUT_TOKENS_FIELD_NUMBER: _ClassVar[int]
    tokens: int
    input_tokens: int
    output_tokens: int
    def __init__(self, tokens: _Optional[int] = ..., input_tokens: _Optional[int] = ..., output_tokens: _Optional[int] = ...) -> None: ...

class ReconcileResponse(_message.Message):
    __slots__ = ("refunded", "overage")
    REFUNDED_FIELD_NUMBER: _ClassVar[int]
    OVERAGE_FIELD_NUMBER: _ClassVar[int]
    refunded: TokenCount
    overage: TokenCount
    def __init__(self, refunded: _Optional[_Union[TokenCount, _Mapping]] = ..., overage: _Optional[_Union[TokenCount, _Mapping]] = ...) -> None: ...

class ExplainRequest(_message.Message):
    __slots__ = ("key", "request_id", "node")
    KEY_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    key: ConnectionKey
    request_id: str
    node: str
    def __init__(self, key: _Optional[_Union[ConnectionKey, _Mapping]] = ..., request_id: _Optional[str] = ..., node: _Optional[str] = ...) -> None: ...

class ExplainResponse(_message.Message):
    __slots__ = ("position", "ahead", "estimated_wait", "waited", "deferred_ahead", "blocked_by", "cause")
    POSITION_FIELD_NUMBER: _ClassVar[int]
    AHEAD_FIELD_NUMBER: _ClassVar[int]
    ESTIMATED_WAIT_FIELD_NUMBER: _ClassVar[int]
    WAITED_FIELD_NUMBER: _ClassVar[int]
    DEFERRED_AHEAD_FIELD_NUMBER: _ClassVar[int]
    BLOCKED_BY_FIELD_NUMBER: _ClassVar[int]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    position: int
    ahead: _containers.RepeatedCompositeFieldContainer[WaitingCount]
    estimated_wait: _duration_pb2.Duration
    waited: _duration_pb2.Duration
    deferred_ahead: int
    blocked_by: Blocker
    cause: Cause
    def __init__(self, position: _Optional[int] = ..., ahead: _Optional[_Iterable[_Union[WaitingCount, _Mapping]]] = ..., estimated_wait: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., waited: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., deferred_ahead: _Optional[int] = ..., blocked_by: _Optional[_Union[Blocker, _Mapping]] = ..., cause: _Optional[_Union[Cause, _Mapping]] = ...) -> None: ...

class Cause(_message.Message):
    __slots__ = ("kind", "text", "scope", "limit", "left", "count_in_force", "origin", "urgent_niceness", "large_request", "remedy", "is_unusual")
    KIND_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    SCOPE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    LEFT_FIELD_NUMBER: _ClassVar[int]
    COUNT_IN_FORCE_FIELD_NUMBER: _ClassVar[int]
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    URGENT_NICENESS_FIELD_NUMBER: _ClassVar[int]
    LARGE_REQUEST_FIELD_NUMBER: _ClassVar[int]
    REMEDY_FIELD_NUMBER: _ClassVar[int]
    IS_UNUSUAL_FIELD_NUMBER: _ClassVar[int]
    kind: CauseKind
    text: str
    scope: str
    limit: RateLimit
    left: _duration_pb2.Duration
    count_in_force: int
    origin: LimitOrigin
    urgent_niceness: int
    large_request: LargeRequest
    remedy: str
    is_unusual: bool
    def __init__(self, kind: _Optional[_Union[CauseKind, str]] = ..., text: _Optional[str] = ..., scope: _Optional[str] = ..., limit: _Optional[_Union[RateLimit, _Mapping]] = ..., left: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., count_in_force: _Optional[int] = ..., origin: _Optional[_Union[LimitOrigin, str]] = ..., urgent_niceness: _Optional[int] = ..., large_request: _Optional[_Union[LargeRequest, _Mapping]] = ..., remedy: _Optional[str] = ..., is_unusual: _Optional[bool] = ...) -> None: ...

class LargeRequest(_message.Message):
    __slots__ = ("name", "amount", "niceness")
    NAME_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    NICENESS_FIELD_NUMBER: _ClassVar[int]
    name: str
    amount: int
    niceness: int
    def __init__(self, name: _Optional[str] = ..., amount: _Optional[int] = ..., niceness: _Optional[int] = ...) -> None: ...

class WaitingCount(_message.Message):
    __slots__ = ("niceness", "count")
    NICENESS_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    niceness: int
    count: int
    def __init__(self, niceness: _Optional[int] = ..., count: _Optional[int] = ...) -> None: ...

class SessionRequest(_message.Message):
    __slots__ = ("stamp_nanos", "acquire", "try_acquire", "cancel", "done", "give_back", "reconcile", "started", "observe")
    STAMP_NANOS_FIELD_NUMBER: _ClassVar[int]
    ACQUIRE_FIELD_NUMBER: _ClassVar[int]
    TRY_ACQUIRE_FIELD_NUMBER: _ClassVar[int]
    CANCEL_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    GIVE_BACK_FIELD_NUMBER: _ClassVar[int]
    RECONCILE_FIELD_NUMBER: _ClassVar[int]
    STARTED_FIELD_NUMBER: _ClassVar[int]
    OBSERVE_FIELD_NUMBER: _ClassVar[int]
    stamp_nanos: int
    acquire: Acquire
    try_acquire: Acquire
    cancel: Cancel
    done: Done
    give_back: GiveBack
    reconcile: Reconcile
    started: Started
    observe: ObserveRequest
    def __init__(self, stamp_nanos: _Optional[int] = ..., acquire: _Optional[_Union[Acquire, _Mapping]] = ..., try_acquire: _Optional[_Union[Acquire, _Mapping]] = ..., cancel: _Optional[_Union[Cancel, _Mapping]] = ..., done: _Optional[_Union[Done, _Mapping]] = ..., give_back: _Optional[_Union[GiveBack, _Mapping]] = ..., reconcile: _Optional[_Union[Reconcile, _Mapping]] = ..., started: _Optional[_Union[Started, _Mapping]] = ..., observe: _Optional[_Union[ObserveRequest, _Mapping]] = ...) -> None: ...

class Started(_message.Message):
    __slots__ = ("calls",)
    CALLS_FIELD_NUMBER: _ClassVar[int]
    calls: _containers.RepeatedCompositeFieldContainer[StartedCall]
    def __init__(self, calls: _Optional[_Iterable[_Union[StartedCall, _Mapping]]] = ...) -> None: ...

class StartedCall(_message.Message):
    __slots__ = ("request_id", "age", "duration")
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    AGE_FIELD_NUMBER: _ClassVar[int]
    DURATION_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    age: _duration_pb2.Duration
    duration: _duration_pb2.Duration
    def __init__(self, request_id: _Optional[str] = ..., age: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., duration: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class Cancel(_message.Message):
    __slots__ = ("request_id",)
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    def __init__(self, request_id: _Optional[str] = ...) -> None: ...

class Done(_message.Message):
    __slots__ = ("request_id", "started_age", "duration", "keeps_hold")
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    STARTED_AGE_FIELD_NUMBER: _ClassVar[int]
    DURATION_FIELD_NUMBER: _ClassVar[int]
    KEEPS_HOLD_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    started_age: _duration_pb2.Duration
    duration: _duration_pb2.Duration
    keeps_hold: bool
    def __init__(self, request_id: _Optional[str] = ..., started_age: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., duration: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., keeps_hold: _Optional[bool] = ...) -> None: ...

class GiveBack(_message.Message):
    __slots__ = ("request_id",)
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    def __init__(self, request_id: _Optional[str] = ...) -> None: ...

class Reconcile(_message.Message):
    __slots__ = ("request_id", "usage", "started_age", "duration")
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    USAGE_FIELD_NUMBER: _ClassVar[int]
    STARTED_AGE_FIELD_NUMBER: _ClassVar[int]
    DURATION_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    usage: Usage
    started_age: _duration_pb2.Duration
    duration: _duration_pb2.Duration
    def __init__(self, request_id: _Optional[str] = ..., usage: _Optional[_Union[Usage, _Mapping]] = ..., started_age: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., duration: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class SessionResponse(_message.Message):
    __slots__ = ("request_id", "granted", "throttled", "failed", "ended", "reconciled")
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    GRANTED_FIELD_NUMBER: _ClassVar[int]
    THROTTLED_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    ENDED_FIELD_NUMBER: _ClassVar[int]
    RECONCILED_FIELD_NUMBER: _ClassVar[int]
    request_id: str
    granted: Granted
    throttled: Throttled
    failed: Failed
    ended: Ended
    reconciled: ReconcileResponse
    def __init__(self, request_id: _Optional[str] = ..., granted: _Optional[_Union[Granted, _Mapping]] = ..., throttled: _Optional[_Union[Throttled, _Mapping]] = ..., failed: _Optional[_Union[Failed, _Mapping]] = ..., ended: _Optional[_Union[Ended, _Mapping]] = ..., reconciled: _Optional[_Union[ReconcileResponse, _Mapping]] = ...) -> None: ...

class Granted(_message.Message):
    __slots__ = ("grant", "stamp_nanos", "age", "report_start", "owner_node", "report_within", "ticket")
    GRANT_FIELD_NUMBER: _ClassVar[int]
    STAMP_NANOS_FIELD_NUMBER: _ClassVar[int]
    AGE_FIELD_NUMBER: _ClassVar[int]
    REPORT_START_FIELD_NUMBER: _ClassVar[int]
    OWNER_NODE_FIELD_NUMBER: _ClassVar[int]
    REPORT_WITHIN_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    grant: Grant
    stamp_nanos: int
    age: _duration_pb2.Duration
    report_start: bool
    owner_node: int
    report_within: _duration_pb2.Duration
    ticket: str
    def __init__(self, grant: _Optional[_Union[Grant, _Mapping]] = ..., stamp_nanos: _Optional[int] = ..., age: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., report_start: _Optional[bool] = ..., owner_node: _Optional[int] = ..., report_within: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., ticket: _Optional[str] = ...) -> None: ...

class Throttled(_message.Message):
    __slots__ = ("retry_after", "blocked_by", "ticket", "look_after")
    RETRY_AFTER_FIELD_NUMBER: _ClassVar[int]
    BLOCKED_BY_FIELD_NUMBER: _ClassVar[int]
    TICKET_FIELD_NUMBER: _ClassVar[int]
    LOOK_AFTER_FIELD_NUMBER: _ClassVar[int]
    retry_after: _duration_pb2.Duration
    blocked_by: Blocker
    ticket: str
    look_after: _duration_pb2.Duration
    def __init__(self, retry_after: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ..., blocked_by: _Optional[_Union[Blocker, _Mapping]] = ..., ticket: _Optional[str] = ..., look_after: _Optional[_Union[datetime.timedelta, _duration_pb2.Duration, _Mapping]] = ...) -> None: ...

class Failed(_message.Message):
    __slots__ = ("code", "message", "status_details")
    CODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    STATUS_DETAILS_FIELD_NUMBER: _ClassVar[int]
    code: int
    message: str
    status_details: bytes
    def __init__(self, code: _Optional[int] = ..., message: _Optional[str] = ..., status_details: _Optional[bytes] = ...) -> None: ...

class Ended(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...
