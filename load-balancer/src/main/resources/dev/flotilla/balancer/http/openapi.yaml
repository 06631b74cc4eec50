openapi: 3.0.3
info:
  title: Flotilla
  version: "1"
  license: {name: Apache-2.0}
  description: |
    A sharded, linearizable key-value database. An acknowledged write is durable on a majority of its group's replicas.
    Every error has an outcome: `not_applied` had no effect and never will, `unknown` may or may not take effect.
    Operations on one key are linearizable, unless a read requests a weaker consistency. Transactions span any keys.

    A request with `X-Client-Id` and `X-Request-Seq` can be retried through any balancer: it takes effect once and gets
    the same response.

    Any path returns 400, 408, 414, 417 or 431 for a malformed, slow or oversized request, 415 for a body with a
    `Content-Encoding`, 403 for a cross-site request that changes state, and 421 for a public host name that
    `balancer.host-names` does not list.

    With access control enabled, all routes except the health probes and the dashboard's files return 401 for a request
    without a valid token, and 403 for a user who lacks a permission.
security: [{}, {token: []}]
paths:
  /request:
    post:
      summary: Set, get or delete a key with a form post
      operationId: sendForm
      tags: [Keys]
      description: |
        The field `request` is `SET|key|value`, `GET|key|` or `DELETE|key|`, split at its first two vertical bars; the field
        `key` repeats the key. Keys and values are UTF-8 text, up to 4 KiB and 4 MiB in a new cluster.
      parameters: &call
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema:
              title: Form
              type: object
              required: [key, request]
              properties:
                key: {type: string}
                request: {type: string, example: "SET|mykey|myvalue"}
      responses:
        "200":
          description: |
            Done. `response` is empty for SET and DELETE, `1|value` for a GET that found the key and `0|` for one that
            did not. A value that is not UTF-8 text contains replacement characters.
          headers: &origin
            X-Flotilla-Group: {schema: {type: string}, description: "The group's name, or `none` if no group was contacted."}
            X-Flotilla-Term: {schema: {type: integer, format: int64}}
            X-Flotilla-Revision: {schema: {type: integer, format: int64}, description: "The key's revision, or 0 if the key is absent or the revision is unknown."}
          content: {application/json: {schema: {$ref: "#/components/schemas/FormAnswer"}}}
        "400":
          description: "A field is missing, the verb is unknown, or the keys differ or are empty."
          headers: *origin
          content: &formErrorContent {application/json: {schema: {$ref: "#/components/schemas/FormError"}}}
        "409": {description: "SESSION_EXPIRED: the retry came too late to tell whether the command took effect. WRONG_TYPE: a GET of a Redis collection.", headers: *origin, content: *formErrorContent}
        "413": {description: "TOO_LARGE.", headers: *origin, content: *formErrorContent}
        "429": {description: "OVERLOADED. Retry-After says when to try again.", headers: *origin, content: *formErrorContent}
        "503": {description: "NO_LEADER, WRONG_SHARD, SLOT_MOVING, KEY_LOCKED or UNAVAILABLE. Retry-After says when to try again.", headers: *origin, content: *formErrorContent}
        "504": {description: "TIMEOUT.", headers: *origin, content: *formErrorContent}
        "507": {description: "QUOTA_EXCEEDED.", headers: *origin, content: *formErrorContent}
        default: {description: "INTERNAL.", headers: *origin, content: *formErrorContent}
  /v1/kv/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: |
          Any bytes, percent-encoded where a path requires it. Slashes need no encoding; the path is not normalized.
        schema: {type: string}
    put:
      summary: Set a key to the bytes of the body
      operationId: setKey
      tags: [Keys]
      parameters:
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - name: ttl
          in: query
          description: "Time to live: a duration such as `500ms`, `1h30m` or `7d`. Default: no expiry."
          schema: {type: string, example: "30s"}
        - {name: keep_ttl, in: query, description: "A present key keeps its expiry; `ttl` applies to a new one.", schema: {type: boolean, default: false}}
      requestBody:
        required: true
        content: {application/octet-stream: {schema: {type: string, format: binary}}}
      responses:
        "200":
          description: The key existed and has the new value.
          headers: &originAndTag
            X-Flotilla-Group: {schema: {type: string}}
            X-Flotilla-Term: {schema: {type: integer, format: int64}}
            X-Flotilla-Revision: {schema: {type: integer, format: int64}}
            ETag: {schema: {type: string}, description: The key's revision in quotes.}
            X-Flotilla-Expires-In: &timeLeft {schema: {type: string}, description: "The key's remaining TTL, if the request has a TTL."}
        "201": {description: The key is new., headers: *originAndTag}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/SessionExpired"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
    post:
      summary: Increment a counter, or set a key's time to live
      operationId: addToOrTouchKey
      tags: [Keys]
      description: |
        Either `add` or `touch` is required.

        A counter is a 64-bit decimal integer, so a GET shows it. An absent key starts at 0. Nothing
        happens when the sum would be outside the bounds or overflow.

        `touch` leaves the value and the revision unchanged. `include=value` returns the value if it is 16 KiB or
        less; a larger one is refused with TOO_LARGE, and nothing happens.
      parameters:
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
        - {name: add, in: query, description: "The increment, which may be negative.", schema: {type: integer, format: int64}}
        - {name: min, in: query, description: Minimum sum allowed., schema: {type: integer, format: int64}}
        - {name: max, in: query, description: Maximum sum allowed., schema: {type: integer, format: int64}}
        - name: ttl
          in: query
          description: Time to live of a new counter. An existing counter keeps its TTL.
          schema: {type: string, example: "30s"}
        - {name: touch, in: query, description: The new time to live., schema: {type: string, example: "30s"}}
        - &returnValue
          name: include
          in: query
          description: "`value`: the response has the value. Only for `touch` and DELETE."
          schema: {$ref: "#/components/schemas/Included"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
      responses:
        "200":
          description: The key existed; the body is the sum, or the value.
          headers: *originAndTag
          content: &sumOrValue
            text/plain: {schema: {type: string, example: "42"}}
            application/octet-stream: {schema: {type: string, format: binary}}
        "201": {description: The key is new; the body is the sum., headers: *originAndTag, content: *sumOrValue}
        "204": {description: The TTL was updated., headers: *originAndTag}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/NotANumber"}
        "412": {$ref: "#/components/responses/OutOfBounds"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
    get:
      summary: Read a key
      operationId: getKey
      tags: [Keys]
      parameters: &read
        - {$ref: "#/components/parameters/Timeout"}
        - name: consistency
          in: query
          description: |
            `linearizable`: sees every previously acknowledged write. `lease`: the same, using the leader's lease, if
            leases are enabled. `stale`: the state of any replica.
          schema: {$ref: "#/components/schemas/Consistency"}
        - {$ref: "#/components/parameters/IfMatch"}
        - name: If-None-Match
          in: header
          description: "ETags, or `*`. The value is sent only if the key's revision is not among them."
          schema: {type: string}
      responses:
        "200":
          description: The value.
          headers:
            X-Flotilla-Group: {schema: {type: string}}
            X-Flotilla-Term: {schema: {type: integer, format: int64}}
            X-Flotilla-Revision: {schema: {type: integer, format: int64}}
            ETag: {schema: {type: string}, description: The key's revision in quotes.}
            X-Flotilla-Change-Revision: {schema: {type: integer, format: int64}, description: The revision to pass as `if_change_revision` in a transaction. A touch also increases it.}
            X-Flotilla-Expires-In: {schema: {type: string}, description: "The remaining TTL, such as `29500ms`; only for a key with a TTL."}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        "304": {description: "`If-None-Match` matches the key's revision.", headers: *originAndTag}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/WrongType"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
    head:
      summary: Get the headers of GET, without the value
      operationId: headKey
      tags: [Keys]
      parameters: *read
      responses:
        "200": {description: The key exists., headers: *originAndTag}
        "304": {description: As for GET.}
        "400": {description: As for GET.}
        "404": {description: The key is absent.}
        "409": {description: As for GET.}
        "412": {description: As for GET.}
        "413": {description: As for GET.}
        "429": {description: As for GET.}
        "503": {description: As for GET.}
        "504": {description: As for GET.}
        default: {description: As for GET.}
    delete:
      summary: Delete a key
      operationId: deleteKey
      tags: [Keys]
      parameters:
        - {$ref: "#/components/parameters/ClientId"}
        - {$ref: "#/components/parameters/RequestSeq"}
        - {$ref: "#/components/parameters/AckedBelow"}
        - {$ref: "#/components/parameters/Timeout"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IfNoneMatch"}
        - *returnValue
      responses:
        "200":
          description: Deleted; the body is the last value.
          headers: *origin
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        "204": {description: Deleted., headers: *origin}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/WrongTypeOrExpired"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:
    get:
      summary: List keys
      operationId: listKeys
      tags: [Keys]
      description: |
        Keys are listed in byte order, across all groups. A key that exists during the whole listing appears exactly once;
        the pages are not a snapshot. A page may hold fewer keys than `limit`. The last page has a null `cursor`. Repeat
        the other parameters with the cursor.
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {name: start, in: query, description: The first key., schema: {type: string}}
        - {name: end, in: query, description: "The end of the range, exclusive.", schema: {type: string}}
        - {name: values, in: query, description: "Whether to list values, except those over 64 KiB.", schema: {type: boolean, default: false}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: cursor, in: query, description: The cursor from the previous page., schema: {type: string}}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: One page of keys.
          content:
            application/json:
              schema:
                title: KeyList
                type: object
                required: [keys, cursor]
                properties:
                  keys:
                    type: array
                    items:
                      title: ListedKey
                      type: object
                      required: [revision, size]
                      properties:
                        key: {type: string, description: Present if the bytes are valid UTF-8.}
                        key_base64: {type: string, description: Present if the bytes are not valid UTF-8.}
                        revision: {type: integer, format: int64}
                        size: {type: integer, description: The value's size in bytes; 0 for a collection.}
                        bytes: {type: integer, format: int64, description: "Only for a Redis collection: the bytes of its name and its internal records, as `/api/sizes` counts them."}
                        type: {type: string, description: "Only for a Redis collection or a Redis string of more than 4 MiB, which have no value here: `hash`, `list`, `set`, `zset`, `stream` or `large_string`."}
                        expires_at_millis: {type: integer, format: int64, description: "The expiry time, by the nodes' clocks; only for a key with a TTL."}
                        expires_in_millis: {type: integer, format: int64, description: "The remaining TTL; only for a key with a TTL."}
                        value: {type: string, description: Present if the bytes are valid UTF-8.}
                        value_base64: {type: string, description: Present if the bytes are not valid UTF-8.}
                  cursor: {type: string, nullable: true}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
    delete:
      summary: Delete the keys with a prefix
      operationId: deleteKeys
      tags: [Keys]
      description: |
        Lists and deletes up to 1,000 keys at a time, until none is left or the caller disconnects. It is not a
        transaction: a key that is written concurrently may remain. After an error with the outcome `unknown`, some keys may
        be gone; repeat the request to delete the rest. The timeout applies to each step.
      parameters:
        - {name: prefix, in: query, description: Must not be empty. Required unless `all` is true., schema: {type: string}}
        - {name: all, in: query, description: "Deletes every key, instead of those with a prefix.", schema: {type: boolean, default: false}}
        - {name: limit, in: query, description: "Deletes at most this many keys in one step, and returns a cursor. Also needs read permission for the prefix.", schema: {type: integer, minimum: 1, maximum: 1000}}
        - {name: cursor, in: query, description: The cursor from the previous step., schema: {type: string}}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The keys are deleted.
          content:
            application/json:
              schema:
                title: DeletedKeys
                type: object
                required: [deleted, cursor]
                properties:
                  deleted: {type: integer, format: int64, description: How many keys this request deleted.}
                  cursor: {type: string, nullable: true, description: Null after the last step.}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:watch:
    get:
      summary: Watch a key or prefix for changes
      operationId: watchKeys
      description: |
        Server-sent events. `changes` has the changes of some keys since the last event, in order for each key:
        `{"changes":[{"type":"put","key":"a","revision":5,"value":"1"},{"type":"delete","key":"b","revision":6,"cause":"expired"}]}`.
        The response's schema describes the `data` of one event. A change of only the TTL sends no event.

        `position` has no changes, `{"changes":[]}`, and only a newer id. The first one confirms that the watch has started.

        A client that reconnects with `Last-Event-ID`, as browsers do, misses nothing and gets nothing twice, with any
        balancer. After a long time the changes are no longer retained, and the event `missed` is sent, as it is for an
        id that is ahead of the cluster. List the keys again after it, and ignore changes whose revision is smaller than
        the one listed. An expiry carries the revision of the value that expired.
      parameters:
        - {name: key, in: query, description: Watches only this key., schema: {type: string}}
        - {name: prefix, in: query, description: "Watches all keys with this prefix. Default: all keys.", schema: {type: string}}
        - {name: after, in: query, description: "The same as Last-Event-ID; the header takes precedence.", schema: {type: string}}
        - {name: Last-Event-ID, in: header, description: "The id of the last event. Default: only future changes.", schema: {type: string}}
      responses:
        "200": {description: "The changes, as `text/event-stream`.", content: {text/event-stream: {schema: {$ref: "#/components/schemas/WatchEvent"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:batch:
    post:
      summary: Execute up to 1,000 independent operations
      operationId: runBatch
      tags: [Keys]
      description: |
        The operations run concurrently, in no defined order. Each result has its operation's position, and the status
        of the equivalent single request. A batch with an invalid operation is refused as a whole. With `X-Client-Id`
        the operations take consecutive sequence numbers, starting at `X-Request-Seq`. For atomicity, use `/v1/kv:txn`.
      parameters: *call
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: Batch
              type: object
              required: [ops]
              additionalProperties: false
              properties:
                ops:
                  type: array
                  maxItems: 1000
                  items:
                    title: BatchOperation
                    type: object
                    required: [op]
                    additionalProperties: false
                    properties:
                      op: {type: string, enum: [get, put, delete, add, touch]}
                      key: {type: string, description: UTF-8 text.}
                      key_base64: {type: string, description: Any bytes.}
                      value: {type: string, description: UTF-8 text.}
                      value_base64: {type: string, description: Any bytes.}
                      ttl: {type: string}
                      keep_ttl: {type: boolean, description: Applies to put. A present key keeps its expiry; `ttl` applies to a new one.}
                      if_revision: {type: integer, format: int64}
                      if_absent: {type: boolean}
                      if_present: {type: boolean}
                      delta: {type: integer, format: int64, description: Applies to add.}
                      min: {type: integer, format: int64, description: Applies to add.}
                      max: {type: integer, format: int64, description: Applies to add.}
                      return_value: {type: boolean, description: Applies to delete and touch.}
      responses:
        "200":
          description: One result per operation, in request order.
          content:
            application/json:
              schema:
                title: BatchResults
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      title: BatchResult
                      type: object
                      required: [status, outcome, group]
                      properties:
                        status: {type: integer, description: The status of the equivalent single request.}
                        outcome: {$ref: "#/components/schemas/Outcome"}
                        group: {type: string}
                        revision: {type: integer, format: int64}
                        change_revision: {type: integer, format: int64, description: Returned by a get that found its key.}
                        sum: {type: integer, format: int64, description: Returned by an add.}
                        expires_in_millis: {type: integer, format: int64, description: "The key's remaining TTL, if the equivalent single request returns `X-Flotilla-Expires-In`."}
                        value: {type: string, description: Present if the bytes are valid UTF-8.}
                        value_base64: {type: string, description: Present if the bytes are not valid UTF-8.}
                        code: {type: string}
                        retryable: {type: boolean}
                        detail: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/kv:txn:
    post:
      summary: Execute up to 1,000 operations as one transaction
      operationId: runTransaction
      tags: [Keys]
      description: |
        The operations run atomically and in order, and each sees the writes before it. If one fails, none has an
        effect, and the error's field `op` identifies it. One `X-Request-Seq` numbers the whole transaction.

        A transaction may contain up to 4.5 MiB of keys and values. It returns up to 16 KiB of values if it writes, and
        otherwise up to 4.5 MiB. An operation has at most one condition; `check` is only a condition. A transaction is
        always linearizable, so any other `consistency` is refused.
      parameters: *call
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: Txn
              type: object
              required: [ops]
              additionalProperties: false
              properties:
                ops:
                  type: array
                  maxItems: 1000
                  items:
                    title: TxnOperation
                    type: object
                    required: [op]
                    additionalProperties: false
                    properties:
                      op: {type: string, enum: [get, put, delete, add, touch, check]}
                      key: {type: string, description: UTF-8 text.}
                      key_base64: {type: string, description: Any bytes.}
                      value: {type: string, description: UTF-8 text.}
                      value_base64: {type: string, description: Any bytes.}
                      ttl: {type: string, description: "Applies to put, add and touch."}
                      keep_ttl: {type: boolean, description: Applies to put. A present key keeps its expiry; `ttl` applies to a new one.}
                      if_change_revision: {type: integer, format: int64, description: Applies to every operation. 0 means that the key is absent.}
                      if_revision: {type: integer, format: int64, description: Does not apply to get and add.}
                      if_absent: {type: boolean, description: Applies to put and check.}
                      if_present: {type: boolean, description: Does not apply to get and add.}
                      delta: {type: integer, format: int64, description: Applies to add.}
                      min: {type: integer, format: int64, description: Applies to add.}
                      max: {type: integer, format: int64, description: Applies to add.}
                      return_value: {type: boolean, description: Applies to delete and touch.}
      responses:
        "200":
          description: All operations took effect. The results are in request order.
          headers: *origin
          content:
            application/json:
              schema:
                title: TxnResults
                type: object
                required: [results]
                properties:
                  results:
                    type: array
                    items:
                      title: TxnResult
                      type: object
                      required: [status]
                      properties:
                        status: {type: integer, description: "The status of the equivalent single request: 404 for an absent key, which is not a failure. 200 for check."}
                        revision: {type: integer, format: int64}
                        change_revision: {type: integer, format: int64, description: Returned by a get; 0 for an absent key. A touch also increases it.}
                        sum: {type: integer, format: int64, description: Returned by an add.}
                        expires_in: {type: string, description: "`expires_in_millis` as a duration, such as `29500ms`."}
                        expires_in_millis: {type: integer, format: int64, description: "The key's remaining TTL, for a get and for a write that has `ttl`. If a write has kept an earlier TTL, it is read just after the transaction."}
                        value: {type: string, description: Present if the bytes are valid UTF-8.}
                        value_base64: {type: string, description: Present if the bytes are not valid UTF-8.}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/NotANumber"}
        "412": {description: "PRECONDITION_FAILED or OUT_OF_BOUNDS; no operation had an effect.", headers: {X-Flotilla-Expires-In: *timeLeft}, content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {description: "TOO_LARGE: a key, a value, the transaction or its response exceeds a limit.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {description: "A group is unavailable, other transactions held a key until the deadline (KEY_LOCKED), or an upgrade is not finalized.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "504": {description: Timed out. Either the whole transaction took effect or none of it., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/exchange:
    post:
      summary: Execute the calls of a Java client that goes through balancers
      operationId: exchangeCalls
      tags: [Keys]
      description: |
        The body is one `flotilla.exchange.v1.ExchangeHeader` and 1 to 128 `Call` messages in protobuf, each prefixed
        with its length. Each call needs the same permissions as a separate request.
      requestBody:
        required: true
        content: {application/x-protobuf: {schema: {type: string, format: binary}}}
      responses:
        "200":
          description: An `Answer` for each call, in order of completion.
          content: {application/x-protobuf: {schema: {type: string, format: binary}}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {description: The header names another cluster., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {description: The body is not application/x-protobuf., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "429": {$ref: "#/components/responses/Overloaded"}
        default: {$ref: "#/components/responses/Internal"}
  /v1/layout:
    get:
      summary: Get the cluster topology, which a Java client needs before its first request
      operationId: getLayout
      tags: [Cluster]
      description: |
        The message `flotilla.client.v1.ClusterLayout` in protobuf: groups, their members and which group owns which
        slot.
      responses:
        "200":
          description: The cluster's layout.
          content: {application/x-protobuf: {schema: {type: string, format: binary}}}
  /livez:
    get:
      summary: Check whether the process is running
      operationId: isAlive
      tags: [Cluster]
      responses:
        "200": {description: The process is running.}
  /reachz:
    get:
      summary: Check whether the balancer can reach any node
      operationId: reachesCluster
      tags: [Cluster]
      responses:
        "200":
          description: A node responds. Groups may still lack a leader.
          content: &reach
            application/json:
              schema:
                title: Reach
                type: object
                required: [reaches]
                properties:
                  reaches: {type: boolean}
                  minority: {type: boolean, description: Present if no group's majority responds.}
        "503": {description: "No node responds, so a proxy should choose another balancer.", content: *reach}
  /readyz:
    get:
      summary: Check whether every group has a responsive leader
      operationId: isReady
      tags: [Cluster]
      responses:
        "200":
          description: Every group has a responsive leader, and the balancer knows the users and the cluster's feature level.
          content: &ready
            application/json:
              schema:
                title: Readiness
                type: object
                required: [ready, groups, lacking]
                properties:
                  ready: {type: boolean}
                  groups:
                    type: array
                    items:
                      title: GroupReadiness
                      type: object
                      properties: {group: {type: string}, ready: {type: boolean}}
                  lacking: {type: array, items: {type: string}, description: The groups without a responsive leader.}
                  causes: {type: array, items: {type: string}, description: "What is wrong and what to do, as in `g1: 1 of 3 voters answers; start n2 or n4`."}
        "503": {description: Some groups have no responsive leader., content: *ready}
  /api/status:
    get:
      summary: Get the groups, leaders and members
      operationId: getStatus
      tags: [Cluster]
      responses:
        "200":
          description: |
            The cluster as this balancer knows it. `leader` of a group is the gRPC address of a leader that has just
            responded, or null. A cluster of one group of the kind `kv` also has `leader` (the node's name),
            `clusterSize` and `nodes` at the top level.
          content:
            application/json:
              schema:
                title: ClusterStatus
                type: object
                required: [clusterId, ringEpoch, slots, groups]
                properties:
                  clusterId: {type: string}
                  ringEpoch: {type: integer, format: int64}
                  slots: {type: integer}
                  leader: {type: string, nullable: true}
                  clusterSize: {type: integer}
                  progress: {$ref: "#/components/schemas/Progress"}
                  spareNodes: {type: array, items: {type: string}, description: "Responsive nodes without a replica. Like `progress`, `state` and `wantedSlots`, it is absent until the balancer has read `meta`."}
                  sites: {$ref: "#/components/schemas/Sites"}
                  roundTrips: {$ref: "#/components/schemas/RoundTrips"}
                  restorableAgeMillis: {type: integer, format: int64, description: The age of the newest restore point in the backup target that is furthest behind; absent if there is none.}
                  balancers:
                    type: array
                    description:  The address of a closed port is empty.
                    items:
                      title: Balancer
                      type: object
                      properties:
                        name: {type: string}
                        state: {type: string, enum: [up, down, stopped]}
                        sinceMillis: {type: integer, format: int64, description: When the state began; 0 if that is unknown.}
                        version: {type: string}
                        http: {type: string}
                        etcd: {type: string}
                        redis: {type: string}
                        redisSentinel: {type: string}
                        masters: {type: array, items: {type: string}, description: The Sentinel master names that point to this balancer.}
                  staleReadsMillis: {type: integer, format: int64, description: The maximum staleness of a read at this balancer's port `balancer.redis-stale`; absent if that port is closed.}
                  backupTargets:
                    type: array
                    items:
                      title: BackupTarget
                      type: object
                      properties:
                        name: {type: string}
                        continuous: {type: boolean, description: Whether `flotilla backup run` should be writing to the target.}
                        ageKnown: {type: boolean, description: False if no node that responds has the time of `meta`.}
                        restorableAgeMillis: {type: integer, format: int64, nullable: true, description: Null if there is no restore point.}
                        limitMillis: {type: integer, format: int64, nullable: true, description: The age at which the target is overdue; null if no further backup is expected.}
                        late: {type: boolean}
                  hotSlots:
                    type: array
                    description: Slots that receive a fifth or more of a busy group's requests, the busiest first.
                    items:
                      title: HotSlot
                      type: object
                      properties:
                        group: {type: string}
                        slot: {type: integer}
                        share: {type: number, description: "The slot's fraction of the group's key requests, from 0 to 1."}
                        requestsPerSecond: {type: integer, format: int64, description: The slot's estimated request rate.}
                  quotas: {type: array, items: {$ref: "#/components/schemas/QuotaStatus"}}
                  locks:
                    type: array
                    description: The groups with unfinished transactions, oldest lock first.
                    items:
                      title: GroupLocks
                      type: object
                      properties:
                        group: {type: string}
                        locks: {type: integer, format: int64, description: Keys that transactions have locked.}
                        decisions: {type: integer, format: int64, description: Committed transactions whose locks in other groups may still be unresolved.}
                        oldestLockMillis: {type: integer, format: int64, description: The age of the oldest lock; 0 if there is none.}
                  findings:
                    type: array
                    description: What is wrong and what to do, the most severe first. Empty when all is well.
                    items:
                      title: Finding
                      type: object
                      properties:
                        severity: {type: string, enum: [warn, bad]}
                        text: {type: string}
                        cause: {type: string}
                        subjects: {type: array, items: {type: string}}
                        groups: {type: array, items: {type: string}}
                        commands: {type: array, items: {type: string}}
                        runbook: {type: string, description: Section of docs/operate/runbook.md.}
                        since: {type: integer, format: int64, nullable: true, description: Unix time in milliseconds.}
                  nodes: {type: array, items: {$ref: "#/components/schemas/Member"}}
                  groups:
                    type: array
                    items:
                      title: GroupStatus
                      type: object
                      properties:
                        id: {type: integer}
                        name: {type: string}
                        leader: {type: string, nullable: true}
                        leaderNode: {type: string, nullable: true}
                        term: {type: integer, format: int64}
                        size: {type: integer, description: The number of members.}
                        state: {type: string, enum: [founding, active, draining]}
                        wantedSlots: {type: integer, description: The number of slots that the group will own once all migrations finish.}
                        slots: {type: integer}
                        kind: {type: string, enum: [kv, mvcc], description: "`kv` owns slots, `mvcc` is one ordered keyspace."}
                        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
  /api/write:
    post:
      summary: Append a record
      operationId: appendRecord
      tags: [Keys]
      description: |
        Records are numbered consecutively from 1 across all callers. Record N is the key `records/N`, with N in twenty
        digits. No number is used twice, even after its record was deleted: the key `records.last` holds the last one.
        After a response with the outcome `unknown` a number may have no record. Each append waits for the previous one;
        for more than a few hundred per second, use your own keys.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: NewRecord
              type: object
              required: [data]
              properties: {data: {type: string}, source: {type: string}}
      responses:
        "200":
          description: The record is durable on a majority of replicas.
          content:
            application/json:
              schema:
                title: AppendedRecord
                type: object
                required: [success, entryId, leader]
                properties:
                  success: {type: boolean}
                  entryId: {type: integer, format: int64}
                  leader: {type: string, nullable: true, description: Leader of the group that holds the record.}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/SessionExpired"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        "507": {$ref: "#/components/responses/QuotaFull"}
        default: {$ref: "#/components/responses/Internal"}
  /api/health:
    post:
      summary: Commit an entry in every group and report the latency
      operationId: checkHealth
      tags: [Cluster]
      responses:
        "200":
          description: Every group committed an entry.
          content: &health
            application/json:
              schema:
                title: HealthCheck
                type: object
                required: [groups, healthy]
                properties:
                  healthy: {type: boolean}
                  groups:
                    type: array
                    items:
                      title: GroupHealth
                      type: object
                      properties:
                        group: {type: string}
                        ok: {type: boolean}
                        leader: {type: string, nullable: true}
                        term: {type: integer, format: int64}
                        micros: {type: integer, format: int64}
                        message: {type: string, nullable: true}
        "503": {description: Some groups did not commit an entry., content: *health}
        "429": {$ref: "#/components/responses/Overloaded"}
  /api/ring:
    get:
      summary: Get the assignment of slots to groups
      operationId: getRing
      tags: [Cluster]
      responses:
        "200":
          description: Runs of consecutive slots from slot 0, each as [number of slots, id of the group].
          content:
            application/json:
              schema:
                title: Ring
                type: object
                properties:
                  epoch: {type: integer, format: int64}
                  slots: {type: integer}
                  groups: {type: array, items: {title: RingGroup, type: object, properties: {id: {type: integer}, name: {type: string}}}}
                  runs: {type: array, items: {type: array, items: {type: integer}}}
  /api/locate:
    get:
      summary: Locate a key
      operationId: locateKey
      tags: [Cluster]
      parameters:
        - {name: key, in: query, required: true, schema: {type: string}}
      responses:
        "200":
          description: The key's slot, group, leader and members.
          content:
            application/json:
              schema:
                title: KeyLocation
                type: object
                properties:
                  key: {type: string}
                  slot: {type: integer}
                  group: {type: string}
                  leader: {type: string, nullable: true}
                  members: {type: array, items: {type: string}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
  /api/step-down:
    post:
      summary: Transfer a group's leadership to its most up-to-date follower
      operationId: transferLeadership
      tags: [Cluster]
      requestBody:
        required: true
        content:
          application/json: {schema: {title: TransferRequest, type: object, required: [group], properties: {group: {type: string}}}}
      responses:
        "200":
          description: Another node is now the leader.
          content: &stepped
            application/json:
              schema:
                title: Transfer
                type: object
                properties:
                  group: {type: string}
                  done: {type: boolean}
                  leader: {type: string, nullable: true}
                  message: {type: string}
        "503": {description: The transfer failed or timed out., content: *stepped}
        "400": {$ref: "#/components/responses/BadRequest"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {description: There is no such group., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "409": {description: The group has no leader., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
  /api/chaos:
    post:
      summary: Inject a fault into a local node
      operationId: injectFault
      tags: [Cluster]
      description: Only with `flotilla up --processes --enable-chaos`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: Fault
              type: object
              required: [action, node]
              properties:
                action: {type: string, enum: [kill, pause, resume, restart, partition, heal]}
                node: {type: string}
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                title: InjectedFault
                type: object
                properties: {node: {type: string}, action: {type: string}, message: {type: string}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {description: Not enabled., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "409": {description: Not possible in the node's current state., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
  /api/groups:
    get:
      summary: Get the groups, nodes and progress of changes
      operationId: listGroups
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Overview"}
        default: {$ref: "#/components/responses/NoLeader"}
    post:
      summary: Add a group, or cancel its removal
      operationId: addGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: NewGroup
              type: object
              required: [name]
              properties:
                name: {type: string}
                kind: {type: string, enum: [kv, mvcc], default: kv}
                weight: {type: integer, description: "The group's share of the ring, relative to the others. If absent or 0, a new group gets 1."}
                nodes: {type: array, items: {type: string}, description: "The group's initial members. If absent or empty, the least loaded nodes are chosen."}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/groups/{name}:
    delete:
      summary: Move a group's slots to the others, then remove it
      operationId: removeGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
        - {name: delete-data, in: query, description: "Required for a group of the kind `mvcc`, whose keys cannot move.", schema: {type: boolean, default: false}}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/groups/{name}/weight:
    put:
      summary: Change a group's share of the ring
      operationId: setGroupWeight
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      requestBody:
        required: true
        content:
          application/json: {schema: {title: GroupWeight, type: object, required: [weight], properties: {weight: {type: integer, minimum: 1}}}}
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/nodes:
    get:
      summary: Get the same document as /api/groups
      operationId: listNodes
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Overview"}
        default: {$ref: "#/components/responses/NoLeader"}
  /api/nodes/{name}:
    delete:
      summary: Move a node's replicas to other nodes, then remove it
      operationId: removeNode
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/nodes/{name}/resume:
    post:
      summary: End a node's pause, or cancel its removal
      operationId: resumeNode
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/Force"
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/nodes/{name}/pause:
    post:
      summary: Transfer a node's leaderships, and keep its replicas assigned while it is down
      operationId: pauseNode
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Changed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/balancers/{name}:
    delete:
      summary: Unregister a balancer that no longer runs
      operationId: removeBalancer
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
      responses:
        "200":
          description: The balancer is no longer reported. It registers again if it starts.
          content:
            application/json:
              schema:
                title: RemovedBalancer
                type: object
                required: [summary]
                properties:
                  summary: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement:
    get:
      summary: Get the placement planner's running and waiting steps, and its settings
      operationId: getPlacement
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        default: {$ref: "#/components/responses/NoLeader"}
    post:
      summary: Change settings of the planner
      operationId: setPlacement
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      requestBody:
        required: true
        content:
          application/json: {schema: {title: PlacementSettings, type: object, additionalProperties: {type: string}, example: {dead-after: 5m}}}
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement/pause:
    post:
      summary: Start no more steps, except for drains
      operationId: pausePlacement
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement/resume:
    post:
      summary: Resume the planner
      operationId: resumePlacement
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/placement/pinned/{name}:
    put:
      summary: Keep a group on its nodes, except for repairs and drains
      operationId: pinGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
    delete:
      summary: Let the planner move a group's replicas again
      operationId: unpinGroup
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/Name"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Placement"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/quotas:
    get:
      summary: List the quotas with their usage, rejected writes and evicted keys
      operationId: getQuotas
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Quotas"}
        default: {$ref: "#/components/responses/NoLeader"}
    put:
      summary: Add a quota, or change the one with this prefix
      description: With `evict` or `evictVolatile`, keys beyond the limit are evicted immediately, without confirmation.
      operationId: setQuota
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/QuotaPrefix"
        - $ref: "#/components/parameters/DryRun"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: QuotaLimit
              type: object
              required: [bytes]
              properties:
                bytes: {type: integer, format: int64, minimum: 1, description: The limit for all groups together.}
                evict: {type: boolean, default: false, description: Evicts the least recently used keys instead of refusing writes.}
                evictVolatile: {type: boolean, default: false, description: "Like `evict`, but evicts only keys that have a TTL. Cannot be combined with `evict`."}
      responses:
        "200": {$ref: "#/components/responses/Quotas"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
    delete:
      summary: Remove a quota
      operationId: removeQuota
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/QuotaPrefix"
        - $ref: "#/components/parameters/DryRun"
      responses:
        "200": {$ref: "#/components/responses/Quotas"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {description: There is no quota with this prefix., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/limits:
    get:
      summary: Get the maximum value size
      operationId: getLimits
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Limits"}
        default: {$ref: "#/components/responses/NoLeader"}
    put:
      summary: Raise the maximum value size
      description: Returns once the change is stored. The limit is in effect when `valueBytes` shows it, and cannot be lowered again.
      operationId: raiseLimits
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/DryRun"
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: NewLimits
              type: object
              required: [valueBytes]
              properties:
                valueBytes: {type: integer, minimum: 1, maximum: 4194304}
      responses:
        "200": {$ref: "#/components/responses/Limits"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "409": {$ref: "#/components/responses/ChangeRefused"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/access:
    get:
      summary: List users and roles
      operationId: getAccess
      responses:
        "200":
          description: All users and roles, without tokens.
          content:
            application/json:
              schema:
                title: AccessTable
                type: object
                properties:
                  enabled: {type: boolean}
                  users:
                    type: array
                    items:
                      title: User
                      type: object
                      properties:
                        name: {type: string}
                        roles: {type: array, items: {type: string}}
                        tokens: {type: integer, description: The number of tokens that the user has.}
                        password: {type: boolean, description: Whether the user has a password.}
                        operationsPerSecond: {type: integer, description: "The rate limit, or 0 if there is none."}
                  roles:
                    type: array
                    items:
                      title: Role
                      type: object
                      properties:
                        name: {type: string}
                        level: {type: string, nullable: true}
                        read: {type: array, items: {type: string}}
                        write: {type: array, items: {type: string}}
                        denyMassDeletion: {type: boolean, description: "Whether the role's users are denied flushes, deletes by prefix and range deletes."}
                        keyspaces:
                          type: array
                          description: The grants that were made through the etcd API. Each covers only its keyspace.
                          items:
                            title: KeyspaceGrants
                            type: object
                            properties:
                              name: {type: string}
                              read: {type: array, items: {type: string}}
                              write: {type: array, items: {type: string}}
    post:
      summary: Change users and roles
      operationId: changeAccess
      description: The equivalent of `flotilla access`. A new token appears only in this response.
      parameters:
        - {name: all, in: query, description: "Allows `grant` an empty prefix, which stands for all keys.", schema: {type: boolean, default: false}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: AccessChange
              type: object
              required: [action]
              properties:
                action:
                  type: string
                  enum: [enable, disable, add-user, remove-user, add-token, end-old-tokens, grant-role, revoke-role, grant, remove-role, test, deny-mass-deletion, allow-mass-deletion]
                user: {type: string}
                role: {type: string}
                read: {type: string, description: "With `grant`: allows reading keys with this prefix."}
                write: {type: string, description: "With `grant`: allows writing keys with this prefix."}
                level: {type: string, enum: [observe, operate, admin]}
                operations-per-second: {type: string, pattern: "^[0-9]+$"}
                key: {type: string, description: "With `test`: the key for which to check the user's permissions."}
      responses:
        "200":
          description: Done.
          content:
            application/json:
              schema:
                title: AccessChangeResult
                type: object
                properties: {enabled: {type: boolean}, token: {type: string, nullable: true}}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {description: Not changed., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  /api/log-in:
    get:
      summary: Get the logged-in user
      operationId: getLogIn
      responses:
        "200":
          description: The user and its permissions.
          content:
            application/json:
              schema:
                title: CurrentUser
                type: object
                properties:
                  user: {type: string, nullable: true}
                  level: {type: string, description: "`user`, `observe`, `operate` or `admin`."}
                  readable: {type: array, items: {$ref: "#/components/schemas/KeyRange"}}
                  writable: {type: array, items: {$ref: "#/components/schemas/KeyRange"}}
                  keyspaces:
                    type: array
                    description: The permissions in each etcd keyspace where the user has further grants.
                    items:
                      title: KeyspacePermissions
                      type: object
                      properties:
                        name: {type: string}
                        readable: {type: array, items: {$ref: "#/components/schemas/KeyRange"}}
                        writable: {type: array, items: {$ref: "#/components/schemas/KeyRange"}}
    post:
      summary: Log in to the dashboard
      operationId: logIn
      description: |
        Returns the token encrypted, and puts the key into a cookie. A request that has both is authenticated.
        Programs send `Authorization` instead.
      requestBody:
        required: true
        content:
          application/json: {schema: {title: LogInRequest, type: object, required: [token], properties: {token: {type: string}}}}
      responses:
        "204":
          description: Logged in.
          headers:
            X-Flotilla-Login: {schema: {type: string}, description: "The encrypted token, to be sent in a header of this name."}
        "401": {description: Unknown token., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
        default: {description: Not logged in., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    delete:
      summary: Log out of the dashboard
      operationId: logOut
      responses:
        "204": {description: Logged out.}
  /api/sizes:
    get:
      summary: Count keys and bytes by key prefix
      operationId: countSizes
      tags: [Keys]
      description: |
        Scans every key with the prefix that the caller may read, as background work, until it is done or the caller
        disconnects. A key that exists throughout is counted once, but the totals are not a snapshot. Sizes include key
        names, values and a collection's internal records, for one replica and before compression. The timeout applies
        to each step.
      parameters:
        - {name: prefix, in: query, schema: {type: string}}
        - {name: start, in: query, description: The first key., schema: {type: string}}
        - {name: end, in: query, description: "The end of the range, exclusive.", schema: {type: string}}
        - {name: depth, in: query, description: "Groups keys by this many segments after the prefix, or by all of a key's segments if it has fewer. A segment ends with `/` or `:`.", schema: {type: integer, minimum: 1, maximum: 16, default: 1}}
        - {name: limit, in: query, description: How many of the largest prefixes to list., schema: {type: integer, minimum: 1, maximum: 1000, default: 20}}
        - {name: largest, in: query, description: How many of the largest keys to list., schema: {type: integer, minimum: 0, maximum: 100, default: 10}}
        - {name: progress, in: query, description: "Streams one document per line. Lines with `progress`, from 0 to 1, and the running totals are sent during the scan. The last line is the result, or has an `error` with `status`, `code` and `detail`.", schema: {type: boolean, default: false}}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The totals.
          content:
            application/json:
              schema:
                title: Sizes
                type: object
                properties:
                  prefix: {type: string, description: "A name that is not UTF-8 text is returned as `prefixBase64` or `keyBase64` instead, here and below."}
                  keys: {type: integer, format: int64}
                  bytes: {type: integer, format: int64}
                  keysWithTtl: {type: integer, format: int64}
                  restricted: {type: boolean, description: "Whether the caller may read only a part of the prefix, which is all that was counted."}
                  folders:
                    type: array
                    description: The key prefixes, largest first.
                    items:
                      title: FolderSize
                      type: object
                      properties:
                        prefix: {type: string}
                        keys: {type: integer, format: int64}
                        bytes: {type: integer, format: int64}
                        keysWithTtl: {type: integer, format: int64}
                        exact: {type: boolean, description: "False if there were too many prefixes to count each, so that these totals are lower bounds."}
                  otherFolders: {$ref: "#/components/schemas/KeySum"}
                  direct: {$ref: "#/components/schemas/KeySum"}
                  largest:
                    type: array
                    items:
                      title: KeySize
                      type: object
                      properties:
                        key: {type: string}
                        type: {type: string, description: "The type, as Redis's TYPE returns it, or `large_string`."}
                        bytes: {type: integer, format: int64}
        "400": {$ref: "#/components/responses/BadRequest"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /api/elements:
    get:
      summary: List the elements of a Redis collection
      operationId: listElements
      tags: [Dashboard]
      description: |
        Programs read collections through the Redis port. This route gives the dashboard one page of a collection. A
        sorted set is ordered by score. Ranks shift when the collection changes.
      parameters:
        - {name: key, in: query, required: true, description: "The key, as in `redis/0/jobs`.", schema: {type: string}}
        - {name: offset, in: query, description: The rank of the first element., schema: {type: integer, format: int64, minimum: 0, default: 0}}
        - {$ref: "#/components/parameters/PageLimit"}
        - {name: whole, in: query, description: "With `limit=1`, returns up to 256 KiB of each value.", schema: {type: boolean}}
      responses:
        "200":
          description: One page. It ends early after about 1 MiB.
          content:
            application/json:
              schema:
                title: ElementPage
                type: object
                properties:
                  type: {type: string, description: "The type, as Redis's TYPE returns it."}
                  size: {type: integer, format: int64, description: The total number of elements; 1 for a string.}
                  elements: {type: array, items: {$ref: "#/components/schemas/Element"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/Overloaded"}
        "503": {$ref: "#/components/responses/NoLeader"}
        "504": {$ref: "#/components/responses/Timeout"}
        default: {$ref: "#/components/responses/Internal"}
  /api/keyspace/keys:
    get:
      summary: List the keys of an etcd keyspace
      operationId: listKeyspaceKeys
      tags: [Dashboard]
      description: |
        Programs read these keys through etcd's API. This route gives the dashboard an overview.
      parameters:
        - {$ref: "#/components/parameters/Keyspace"}
        - {name: prefix, in: query, description: Includes only keys with this prefix. The caller must be allowed to read them all., schema: {type: string}}
        - {$ref: "#/components/parameters/PageLimit"}
        - {$ref: "#/components/parameters/PageCursor"}
        - {name: whole, in: query, description: "With `limit=1`, returns up to 256 KiB of each value.", schema: {type: boolean}}
      responses:
        "200":
          description: One page. It may be short or empty even if more pages follow.
          content:
            application/json:
              schema:
                title: KeyspaceKeyPage
                type: object
                properties:
                  group: {type: string}
                  groups: {type: array, items: {type: string}, description: All etcd keyspaces.}
                  cursor: {type: string, nullable: true, description: Null on the last page.}
                  keys:
                    type: array
                    items:
                      title: KeyspaceKey
                      type: object
                      properties:
                        keyBase64: {type: string}
                        valueBase64: {type: string, description: The first 256 bytes.}
                        size: {type: integer, description: The size of the whole value in bytes.}
                        revision: {type: integer, format: int64, description: The revision of the last write.}
                        version: {type: integer, format: int64, description: Writes since the key was created.}
                        lease: {type: string, nullable: true, description: "The lease id, in hexadecimal."}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "503": {$ref: "#/components/responses/NoLeader"}
        default: {$ref: "#/components/responses/Internal"}
  /api/keyspace/leases:
    get:
      summary: List the leases of an etcd keyspace
      operationId: listKeyspaceLeases
      tags: [Dashboard]
      description: |
        A caller sees the leases that etcd's API lists for the same user.
      parameters:
        - {$ref: "#/components/parameters/Keyspace"}
        - {$ref: "#/components/parameters/PageLimit"}
        - {$ref: "#/components/parameters/PageCursor"}
      responses:
        "200":
          description: One page. It may be short or empty even if more pages follow.
          content:
            application/json:
              schema:
                title: KeyspaceLeasePage
                type: object
                properties:
                  group: {type: string}
                  groups: {type: array, items: {type: string}, description: All etcd keyspaces.}
                  cursor: {type: string, nullable: true, description: Null on the last page.}
                  leases:
                    type: array
                    items:
                      title: KeyspaceLease
                      type: object
                      properties:
                        id: {type: string, description: "The lease id, in hexadecimal."}
                        owner: {type: string, nullable: true}
                        grantedSeconds: {type: integer, format: int64}
                        remainingSeconds: {type: integer, format: int64}
                        keysBase64: {type: array, items: {type: string}, description: Up to five of the lease's keys that the caller may read.}
                        moreKeys: {type: boolean}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "503": {$ref: "#/components/responses/NoLeader"}
        default: {$ref: "#/components/responses/Internal"}
  /api/keyspace/locks:
    get:
      summary: List the locks and elections of an etcd keyspace
      operationId: listKeyspaceLocks
      tags: [Dashboard]
      description: |
        Locks are found by their keys, and one page searches at most 10,000 keys.
      parameters:
        - {$ref: "#/components/parameters/Keyspace"}
        - {name: prefix, in: query, description: Includes only keys with this prefix. The caller must be allowed to read them all., schema: {type: string}}
        - {$ref: "#/components/parameters/PageLimit"}
        - {$ref: "#/components/parameters/PageCursor"}
      responses:
        "200":
          description: One page. It may be short or empty even if more pages follow.
          content:
            application/json:
              schema:
                title: KeyspaceLockPage
                type: object
                properties:
                  group: {type: string}
                  groups: {type: array, items: {type: string}, description: All etcd keyspaces.}
                  cursor: {type: string, nullable: true, description: Null on the last page.}
                  locks:
                    type: array
                    items:
                      title: KeyspaceLock
                      type: object
                      properties:
                        nameBase64: {type: string}
                        lease: {type: string, description: "The holder's lease id, in hexadecimal."}
                        token: {type: integer, format: int64, description: The holder's fencing token.}
                        waiters: {type: integer}
        "400": {$ref: "#/components/responses/BadRequest"}
        "404": {$ref: "#/components/responses/NoSuchName"}
        "503": {$ref: "#/components/responses/NoLeader"}
        default: {$ref: "#/components/responses/Internal"}
  /api/top:
    get:
      summary: List the busiest keys, commands, scripts and users
      operationId: getTop
      tags: [Cluster]
      description: |
        Covers the last ten seconds of all balancers and protocols. A key's name is shown only to a caller that may read
        the key.
      parameters:
        - {name: limit, in: query, description: Rows per list., schema: {type: integer, minimum: 1, maximum: 50, default: 10}}
      responses:
        "200": {description: The load report., content: {application/json: {schema: {$ref: "#/components/schemas/TopReport"}}}}
        "400": {$ref: "#/components/responses/BadRequest"}
  /api/slow:
    get:
      summary: List the newest slow operations, with a latency breakdown
      operationId: getSlow
      tags: [Cluster]
      description: |
        Covers all balancers and protocols. A key's name is shown only to a caller that may read the key.
      parameters:
        - {name: limit, in: query, description: Entries to list., schema: {type: integer, minimum: 1, maximum: 1024, default: 1024}}
      responses:
        "200": {$ref: "#/components/responses/Slow"}
        "400": {$ref: "#/components/responses/BadRequest"}
    post:
      summary: Change the slow log settings of all balancers
      operationId: setSlow
      tags: [Cluster]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              title: SlowSettings
              type: object
              properties:
                slowerThan: {type: string, description: "A duration of up to an hour, or `off`.", example: 20ms}
                maxEntries: {type: string, description: A number up to 1024., example: "256"}
      responses:
        "200": {$ref: "#/components/responses/Slow"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
    delete:
      summary: Clear the slow logs of all balancers
      operationId: resetSlow
      tags: [Cluster]
      responses:
        "200": {$ref: "#/components/responses/Slow"}
        "400": {$ref: "#/components/responses/BadRequest"}
        default: {$ref: "#/components/responses/ChangeFailed"}
  /api/events:
    get:
      summary: Stream the cluster's status and events as server-sent events
      operationId: streamEvents
      tags: [Cluster]
      description: |
        `past` comes first, and covers the last half hour. `cluster` is the status of the whole cluster, once per
        second. `feed` is one event, with an id to resume from (Last-Event-ID). The stream is for the dashboard and may
        change with it.
      responses:
        "200": {description: The stream., content: {text/event-stream: {schema: {type: string}}}}
        "503": {$ref: "#/components/responses/NoLeader"}
  /:
    get:
      summary: Get the dashboard
      operationId: getDashboard
      tags: [Dashboard]
      responses:
        "200": {description: The page., content: {text/html: {schema: {type: string}}}}
        "304": {description: Nothing changed.}
  /ui/{asset}:
    get:
      summary: Get a page or file of the dashboard
      operationId: getDashboardFile
      tags: [Dashboard]
      parameters: [{name: asset, in: path, required: true, schema: {type: string}}]
      responses:
        "200": {description: The file., content: {text/plain: {schema: {type: string}}}}
        "304": {description: Nothing changed.}
        "404": {description: There is no such file., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  /ui/vendor/{asset}:
    get:
      summary: Get a third-party file of the dashboard
      operationId: getVendorFile
      tags: [Dashboard]
      parameters: [{name: asset, in: path, required: true, schema: {type: string}}]
      responses:
        "200": {description: The file., content: {text/plain: {schema: {type: string}}}}
        "304": {description: Nothing changed.}
        "404": {description: There is no such file., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  /metrics:
    get:
      summary: Get metrics in Prometheus' text format
      operationId: getMetrics
      tags: [Cluster]
      responses:
        "200": {description: The metrics., content: {text/plain: {schema: {type: string}}}}
  /openapi.yaml:
    get:
      summary: Get this document
      operationId: getOpenApi
      tags: [Cluster]
      responses:
        "200": {description: This document., content: {application/yaml: {schema: {type: string}}}}
components:
  securitySchemes:
    token: {type: http, scheme: bearer}
  parameters:
    Name: {name: name, in: path, required: true, schema: {type: string}}
    Keyspace: {name: group, in: query, description: "A group of the kind `mvcc`, other than `meta`. Default: the first.", schema: {type: string}}
    PageLimit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 100, default: 25}}
    PageCursor: {name: cursor, in: query, description: The cursor from the previous page., schema: {type: string}}
    DryRun: {name: dry-run, in: query, description: "Only reports what would move, or why the change would be refused.", schema: {type: boolean, default: false}}
    Force: {name: force, in: query, description: "Has no effect.", schema: {type: boolean, default: false}}
    ClientId:
      name: X-Client-Id
      in: header
      description: |
        The caller's name, the same in all its requests; up to 256 characters. Requires X-Request-Seq. It is a secret:
        anyone who knows it can use up its sequence numbers. Use a random value, such as a UUID; only a hash of it is
        stored.
      schema: {type: string, maxLength: 256}
    RequestSeq:
      name: X-Request-Seq
      in: header
      description: |
        A new sequence number for each command, starting at 1 and never reused, even after a restart of the caller;
        retries repeat it. Another command with an old number is refused. Requires X-Client-Id.
      schema: {type: integer, format: int64, minimum: 1}
    AckedBelow:
      name: X-Acked-Below
      in: header
      description: |
        The caller has received the responses to all its commands below this number and will not retry them, so the
        stored responses can be deleted. Without this header, the newest 1,024 responses per slot are kept for an hour
        after the last command. A retry of an older command gets SESSION_EXPIRED.
      schema: {type: integer, format: int64, minimum: 0, default: 0}
    Timeout:
      name: X-Timeout
      in: header
      description: "The deadline, such as `500ms`. Default and maximum: the balancer's limit (5 s)."
      schema: {type: string}
    IfMatch:
      name: If-Match
      in: header
      description: "Only if the key has one of these ETags; `*` is any revision of an existing key. A weak ETag never matches."
      schema: {type: string}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: "Only if the key has none of these ETags; with `*`, only if it is absent."
      schema: {type: string, example: "*"}
    QuotaPrefix: {name: prefix, in: query, required: true, description: "Up to 128 bytes of UTF-8. Empty for all keys.", schema: {type: string}, example: redis/1/}
  responses:
    BadRequest:
      description: The request is invalid; `detail` says why.
      content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}
    Forbidden: {description: The request is a cross-site request., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NotFound: {description: The key is absent., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    SessionExpired: {description: The retry came too late to tell whether the command took effect., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    PreconditionFailed: {description: If-Match or If-None-Match did not hold; no effect., headers: {X-Flotilla-Expires-In: *timeLeft}, content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NotANumber: {description: "The value is not a 64-bit integer; WRONG_TYPE, as for GET; or SESSION_EXPIRED, as for PUT.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    WrongType: {description: "WRONG_TYPE: the key holds a Redis collection; `detail` gives its type.", headers: {X-Flotilla-Expires-In: *timeLeft}, content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    WrongTypeOrExpired: {description: "WRONG_TYPE, if the value of a Redis collection is requested; or SESSION_EXPIRED, as for PUT.", content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    OutOfBounds: {description: The sum would be outside its bounds; no effect., headers: {X-Flotilla-Expires-In: *timeLeft}, content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    TooLarge: {description: Key or body is larger than allowed., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    UnsupportedMediaType: {description: The body is not application/json., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Overloaded: {description: Too many requests in flight; Retry-After says when to try again., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NoLeader: {description: The group is unavailable; Retry-After says when to try again., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Timeout: {description: The request timed out., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Overview: {description: The cluster as the metadata group records it., content: {application/json: {schema: {$ref: "#/components/schemas/Overview"}}}}
    Changed:
      description: The desired state is stored, or would be in a dry run. `progress` of GET /api/groups says when it is reached.
      content: {application/json: {schema: {$ref: "#/components/schemas/ChangeResult"}}}
    Placement:
      description: The plan after the change; a preview in a dry run.
      content: {application/json: {schema: {$ref: "#/components/schemas/PlacementReport"}}}
    Slow:
      description: The slow log. The response to a change lists no entries.
      content: {application/json: {schema: {$ref: "#/components/schemas/SlowReport"}}}
    Quotas:
      description: The quotas after the change; a preview in a dry run.
      content: {application/json: {schema: {$ref: "#/components/schemas/QuotaReport"}}}
    Limits:
      description: The limits, including the requested change; a preview in a dry run.
      content: {application/json: {schema: {$ref: "#/components/schemas/LimitsReport"}}}
    QuotaFull: {description: The write would add bytes under a full quota; no effect., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    NoSuchName: {description: There is no group or node of this name., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    ChangeRefused: {description: The change could not finish; `detail` says why. Nothing was changed., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    ChangeFailed: {description: Not confirmed; `outcome` says whether the change may have been stored. Every change is safe to retry., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
    Internal: {description: An internal error in the balancer or the group., content: {application/problem+json: {schema: {$ref: "#/components/schemas/Problem"}}}}
  schemas:
    Consistency: {type: string, enum: [linearizable, lease, stale], default: linearizable}
    Included: {type: string, enum: [value]}
    Outcome: {type: string, enum: [applied, not_applied, unknown]}
    KeyRange:
      type: object
      properties:
        startBase64: {type: string, description: The first key.}
        endBase64: {type: string, nullable: true, description: "The end of the range, exclusive. Null if the range is unbounded."}
    KeySum:
      type: object
      description: "`direct` counts the keys with no further separator, and `otherFolders` the keys that no listed prefix counts."
      properties:
        keys: {type: integer, format: int64}
        bytes: {type: integer, format: int64}
        keysWithTtl: {type: integer, format: int64}
    Element:
      type: object
      properties:
        value: {$ref: "#/components/schemas/Excerpt"}
        name: {$ref: "#/components/schemas/Excerpt"}
        score: {type: string, description: Only for a member of a sorted set.}
        id: {type: string, description: Only for a stream entry.}
        fieldCount: {type: integer, description: Only for a stream entry.}
        fields: {type: array, items: {$ref: "#/components/schemas/EntryField"}, description: The entry's first 20 fields.}
    EntryField:
      type: object
      properties:
        name: {$ref: "#/components/schemas/Excerpt"}
        value: {$ref: "#/components/schemas/Excerpt"}
    Excerpt:
      type: object
      properties:
        base64: {type: string, description: "The first 1,024 bytes, or 16 KiB of a large string."}
        size: {type: integer, description: The full size in bytes.}
    FormAnswer:
      type: object
      required: [response, error_code]
      properties:
        response: {type: string}
        error_code: {type: string, enum: [SUCCESS]}
    FormError:
      type: object
      required: [response, error_code, outcome, message]
      properties:
        response: {type: string, maxLength: 0}
        error_code: {type: string}
        outcome: {type: string, enum: [not_applied, unknown]}
        message: {type: string}
    Problem:
      description: RFC 9457.
      type: object
      required: [type, title, status, detail, code, outcome, retryable, group]
      properties:
        type: {type: string}
        title: {type: string}
        status: {type: integer}
        detail: {type: string}
        code: {type: string}
        outcome: {$ref: "#/components/schemas/Outcome"}
        retryable: {type: boolean, description: Whether the same request may succeed later.}
        group: {type: string, nullable: true}
        op: {type: integer, description: "The index, from 0, of the operation that made a transaction fail."}
        expires_in_millis: {type: integer, format: int64, description: "The key's remaining TTL, if the response has `X-Flotilla-Expires-In`."}
    WatchEvent:
      type: object
      properties:
        changes: {type: array, items: {$ref: "#/components/schemas/WatchChange"}, description: Missing in the event `missed`.}
    WatchChange:
      type: object
      required: [type, revision]
      properties:
        type: {type: string, enum: [put, delete]}
        key: {type: string, description: Present if the bytes are valid UTF-8.}
        key_base64: {type: string, description: Present if the bytes are not valid UTF-8.}
        revision: {type: integer, format: int64}
        value: {type: string, description: Present in a put if the bytes are valid UTF-8.}
        value_base64: {type: string, description: Present in a put if the bytes are not valid UTF-8.}
        value_type: {type: string, description: "Only for a Redis collection or a Redis string of more than 4 MiB, which have no value here; for example `hash` or `large_string`."}
        cause: {type: string, enum: [deleted, expired, evicted], description: Only for a delete.}
        expires_at_millis: {type: integer, format: int64, description: "The expiry time, by the nodes' clocks; only for a put of a key with a TTL."}
        expires_in_millis: {type: integer, format: int64, description: "The TTL that remained at the time of the put."}
    Member:
      type: object
      properties:
        id: {type: integer}
        node: {type: string}
        address: {type: string}
        leader: {type: boolean}
    ChangeResult:
      type: object
      properties:
        summary: {type: string}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when the change was already requested."}
        slots: {type: integer, description: Slots that have to move.}
        bytes: {type: integer, format: int64, description: An estimate.}
        seconds: {type: integer, format: int64, description: "0, because no rate is known yet. See `secondsLeft` of the progress."}
        nodes: {type: array, items: {type: string}, description: Nodes that get new replicas.}
    LoadSources:
      type: object
      properties:
        balancers: {type: array, items: {type: string}, description: The balancers that the report covers; the first one served this request.}
        missing: {type: array, items: {type: string}, description: The balancers that have become unresponsive in the last ten minutes.}
        warning: {type: string, description: Describes what is missing from the report; empty if nothing is known to be missing.}
    ShownKey:
      type: object
      properties:
        key: {type: string, nullable: true, description: "Null if it is not UTF-8, or the caller may not read it."}
        keyBase64: {type: string, nullable: true, description: Null if the caller may not read it.}
        cut: {type: boolean, description: Whether the name was truncated because it exceeds 512 bytes.}
        group: {type: string, nullable: true}
        slot: {type: integer, nullable: true}
    LoadRates:
      type: object
      properties:
        calls: {type: number, description: Calls per second. All other figures except the mean are also per second.}
        writes: {type: number, description: Calls that are writes.}
        failed: {type: number, description: Calls that the cluster could not serve.}
        rejected: {type: number, description: "Calls that were invalid, not allowed or beyond a limit."}
        bytes: {type: integer, format: int64, description: "The size of requests and responses, plus the data that scripts read."}
        millis: {type: number, description: The total duration of all calls.}
        meanMicros: {type: integer, format: int64}
    NamedLoad:
      type: object
      properties:
        name: {type: string}
        rates: {$ref: "#/components/schemas/LoadRates"}
    KeyLoad:
      type: object
      properties:
        name: {$ref: "#/components/schemas/ShownKey"}
        rates: {$ref: "#/components/schemas/LoadRates"}
    TopReport:
      type: object
      properties:
        findings: {type: array, items: {type: string}, description: "Notable findings, one sentence each."}
        total: {$ref: "#/components/schemas/LoadRates"}
        directPerSecond: {type: number, description: Requests from clients that connect directly to the nodes. No other figure includes them.}
        protocols: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}}
        keysByCalls: {type: array, items: {$ref: "#/components/schemas/KeyLoad"}}
        keysByBytes: {type: array, items: {$ref: "#/components/schemas/KeyLoad"}}
        keysByTime: {type: array, items: {$ref: "#/components/schemas/KeyLoad"}}
        commands: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}, description: Sorted by number of calls.}
        scripts: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}, description: "Sorted by time. A script is identified by its SHA-1, and a function by its name."}
        users: {type: array, items: {$ref: "#/components/schemas/NamedLoad"}, description: Sorted by number of calls.}
        sources: {$ref: "#/components/schemas/LoadSources"}
    TimePart: {type: string, enum: [queued, reading, computing, lock, leader, move, committing]}
    SlowReport:
      type: object
      properties:
        slowerThanMicros: {type: integer, format: int64, description: Negative if the log is off.}
        maxEntries: {type: integer}
        kept: {type: integer, description: The number of entries in the log.}
        causes:
          type: array
          description: All entries, grouped by their largest latency component.
          items:
            title: SlowCause
            type: object
            properties:
              cause: {$ref: "#/components/schemas/TimePart"}
              entries: {type: integer}
              micros: {type: integer, format: int64, description: The total duration of these entries.}
        entries:
          type: array
          description: The newest first.
          items:
            title: SlowOperation
            type: object
            properties:
              id: {type: integer, format: int64}
              atMillis: {type: integer, format: int64, description: When the operation ended.}
              micros: {type: integer, format: int64}
              protocol: {type: string, enum: [http, etcd, redis]}
              command: {type: string}
              script: {type: string, nullable: true}
              keys: {type: array, items: {$ref: "#/components/schemas/ShownKey"}, description: The first four keys.}
              keyCount: {type: integer}
              user: {type: string, nullable: true}
              connection: {type: string, description: The caller's address.}
              connectionName: {type: string, nullable: true, description: From CLIENT SETNAME.}
              balancer: {type: string}
              outcome: {type: string, enum: [ok, rejected, failed]}
              error: {type: string, nullable: true, description: The error's code.}
              partMicros: {type: object, additionalProperties: {type: integer, format: int64}, description: The duration of each nonzero latency component.}
              cause: {$ref: "#/components/schemas/TimePart"}
              restarts: {type: integer, description: How often the operation was restarted.}
              explanation: {type: string, description: A sentence that describes the largest latency component.}
        sources: {$ref: "#/components/schemas/LoadSources"}
    QuotaReport:
      type: object
      properties:
        summary: {type: string, description: A summary of the change; empty if none was requested.}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when nothing needed to change."}
        quotas: {type: array, items: {$ref: "#/components/schemas/QuotaStatus"}}
    LimitsReport:
      type: object
      properties:
        summary: {type: string, description: A summary of the change; empty if none was requested.}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when nothing needed to change."}
        valueBytes: {type: integer, description: The maximum value size that all groups accept.}
        wantedValueBytes: {type: integer, description: "The requested limit, which exceeds `valueBytes` until all groups have applied it."}
        fileValueBytes: {type: integer, nullable: true, description: "`limits.value-bytes` of this balancer, if it is set."}
    QuotaStatus:
      type: object
      properties:
        prefix: {type: string}
        limitBytes: {type: integer, format: int64}
        evicts: {type: boolean}
        usedBytes: {type: integer, format: int64, description: "The size of key names, values and collections' internal records, for one replica and before compression."}
        keys: {type: integer, format: int64}
        evictedKeys: {type: integer, format: int64}
        refusedWrites: {type: integer, format: int64}
        full: {type: boolean, description: Whether the quota refuses writes that add bytes.}
        counting: {type: boolean, description: "Whether a group is still counting its keys, so that the reported usage is too low."}
        silentGroups: {type: array, items: {type: string}, description: Groups whose usage is unknown or stale.}
        onlyVolatile: {type: boolean, description: Whether eviction skips keys without a TTL.}
        persistentBytes: {type: integer, format: int64, description: The size of the keys without a TTL if `onlyVolatile` is true; otherwise 0.}
        allowanceBytes: {type: integer, format: int64, description: "What the recount after an upgrade has added to `limitBytes`, until the quota is set again."}
    PlacementReport:
      type: object
      properties:
        summary: {type: string, description: A summary of the change; empty if none was requested.}
        dryRun: {type: boolean}
        changed: {type: boolean, description: "False for a dry run, and when the change was already requested."}
        paused: {type: boolean}
        settings: {type: object, additionalProperties: {type: string}}
        pinned: {type: array, items: {type: string}, description: Groups whose replicas move only for a repair or a drain.}
        steps:
          type: array
          description: The running steps, then the others by urgency; at most 1,000.
          items:
            title: PlacementStep
            type: object
            properties:
              rule: {type: string, enum: [evacuate, prefer, repair, drain, spread, share, replicas, leaders]}
              state: {type: string, enum: [running, starting, waiting]}
              group: {type: string}
              from: {type: string, nullable: true, description: The source node; null for the rule `share`.}
              to: {type: string, nullable: true, description: "The destination node; null for the rule `share`, and until one is chosen."}
              action: {type: string, description: A description of the step.}
              reason: {type: string, description: Why the step is needed.}
              waitsFor: {type: string, description: Why the step cannot start; empty unless it is waiting.}
              seconds: {type: integer, format: int64, description: How long the step has been running.}
        moreSteps: {type: integer, description: The number of steps omitted.}
    Overview:
      type: object
      properties:
        level: {type: integer, description: The cluster's feature level. }
        epoch: {type: integer, format: int64, description: "The version of the slot table, which increases with every slot migration."}
        groups:
          type: array
          items:
            title: GroupOverview
            type: object
            properties:
              id: {type: integer}
              name: {type: string}
              kind: {type: string, enum: [kv, mvcc]}
              state: {type: string, enum: [founding, active, draining]}
              weight: {type: integer}
              slots: {type: integer}
              wantedSlots: {type: integer, description: The number of slots that the group will own once all migrations finish.}
              keys: {type: integer, format: int64}
              bytes: {type: integer, format: int64}
              nodes: {type: array, items: {type: string}}
              leader: {type: string, nullable: true}
        nodes:
          type: array
          items:
            title: NodeOverview
            type: object
            properties:
              id: {type: integer}
              name: {type: string}
              address: {type: string}
              zone: {type: string}
              state: {type: string, enum: [active, paused, draining]}
              answers: {type: boolean}
              groups: {type: array, items: {type: string}}
              leaders: {type: integer, description: The number of groups that the node leads.}
              diskFreeBytes: {type: integer, format: int64}
        progress: {$ref: "#/components/schemas/Progress"}
        sites: {$ref: "#/components/schemas/Sites"}
        roundTrips: {$ref: "#/components/schemas/RoundTrips"}
    RoundTrips:
      type: array
      description: One entry for each pair of zones whose nodes exchange heartbeats.
      items:
        title: RoundTrip
        type: object
        properties:
          from: {type: string, description: The first of the two zones by name.}
          to: {type: string}
          millis: {type: number, description: The minimum round-trip time in the last 30 seconds.}
    Sites:
      type: array
      description: The zones in the setting `sites`, in that order, then other zones that have nodes. Empty without that setting.
      items:
        title: Site
        type: object
        properties:
          name: {type: string, description: Empty for nodes without a zone.}
          listed: {type: boolean, description: Whether the setting `sites` lists this zone. The planner places no replicas in unlisted zones.}
          nodes: {type: array, items: {type: string}}
          answering: {type: integer, description: The number of responsive nodes in the site.}
          leaders: {type: integer, description: The number of groups whose leader is in the site.}
          survivesLoss: {type: boolean, description: Whether every group currently has a majority of working voters outside the site.}
          stoppedByLoss: {type: array, items: {type: string}, description: The groups that would lose their quorum without the site.}
          majorityOf: {type: array, items: {type: string}, description: "The groups that have a majority of their voters in the site, so that its loss may lose writes."}
    Progress:
      type: object
      properties:
        done: {type: boolean, description: Whether the cluster has reached the desired state.}
        slotsTotal: {type: integer, description: Slots that had to move after the last change.}
        slotsLeft: {type: integer}
        bytesLeft: {type: integer, format: int64, description: An estimate.}
        secondsLeft: {type: integer, format: int64, description: Estimated from the recent rate; 0 until a rate is measured.}
        moves:
          type: array
          items:
            title: RunningMove
            type: object
            properties:
              source: {type: string}
              target: {type: string}
              slots: {type: integer}
              phase: {type: string}
              trouble: {type: string, description: "Why the migration is waiting, or why its last attempt failed; otherwise empty."}
              bytes: {type: integer, format: int64}
              seconds: {type: integer, format: int64, description: "The time since the migration began, including failed attempts."}
        steps: {type: array, items: {type: string}, description: Running and waiting steps other than slot migrations.}
        longestPauseMicros: {type: integer, format: int64, description: The longest time that moving slots were frozen since the last change.}
