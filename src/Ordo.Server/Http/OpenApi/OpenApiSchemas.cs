using System.Text.Json.Nodes;
using Microsoft.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http.OpenApi;

/// <summary>The shapes of parameters, bodies and answers, with the state's own limits.</summary>
internal static class OpenApiSchemas
{
    public static OpenApiSchema ResourceName =>
        new()
        {
            Type = JsonSchemaType.String,
            Pattern = "^[A-Za-z0-9._:-]{1,200}$",
            MinLength = 1,
            MaxLength = ResourceNameRules.MaxLength,
        };

    public static OpenApiSchema IdempotencyKey =>
        new()
        {
            Type = JsonSchemaType.String,
            Pattern = "^[!-~]{1,200}$",
            MinLength = 1,
            MaxLength = IdempotencyKeyRules.MaxLength,
        };

    public static OpenApiSchema IdCount => IntegerRange(1, SequenceRules.MaxIdsPerCommand, defaultValue: 1);

    public static OpenApiSchema PositiveInteger => IntegerRange(1, long.MaxValue);

    public static OpenApiSchema NonNegativeInteger => IntegerRange(0, long.MaxValue);

    public static OpenApiSchema AnyString => new() { Type = JsonSchemaType.String };

    public static OpenApiSchema BooleanWithDefault(bool defaultValue) =>
        new() { Type = JsonSchemaType.Boolean, Default = JsonValue.Create(defaultValue) };

    public static OpenApiSchema StringEnum(params string[] values) =>
        new()
        {
            Type = JsonSchemaType.String,
            Enum = [.. values.Select(value => (JsonNode)JsonValue.Create(value))],
            Default = JsonValue.Create(values[0]),
        };

    public static OpenApiSchema Date => new() { Type = JsonSchemaType.String, Format = "date" };

    /// <summary>A sequence; what follows the retention is there when it has a format.</summary>
    public static OpenApiSchema Sequence
    {
        get
        {
            var sequence = Object(
                ("name", ResourceName),
                ("last", Integer),
                ("step", PositiveInteger),
                ("keyRetentionMs", KeyRetentionMs)
            );
            (string Name, OpenApiSchema Schema)[] registerProperties =
            [
                ("format", AnyString),
                ("formats", ListOf(Object(("from", Nullable(JsonSchemaType.String)), ("format", AnyString)))),
                ("period", Nullable(JsonSchemaType.String)),
                ("yearBegins", AnyString),
                ("chronological", BooleanWithDefault(false)),
                (
                    "periods",
                    ListOf(
                        Object(
                            ("period", AnyString),
                            ("start", NonNegativeInteger),
                            ("last", Integer),
                            ("lastText", Nullable(JsonSchemaType.String)),
                            ("keptFrom", NonNegativeInteger),
                            ("voids", NonNegativeInteger),
                            ("closed", Nullable(JsonSchemaType.String))
                        )
                    )
                ),
            ];
            return registerProperties.Aggregate(sequence, static (schema, property) =>
                WithOptionalProperty(schema, property.Name, property.Schema)
            );
        }
    }

    public static OpenApiSchema RegisterContents =>
        Object(
            (
                "numbers",
                ListOf(
                    Object(
                        ("number", AnyString),
                        ("period", AnyString),
                        ("id", NonNegativeInteger),
                        ("date", Nullable(JsonSchemaType.String)),
                        ("time", Nullable(JsonSchemaType.String)),
                        ("key", Nullable(JsonSchemaType.String)),
                        ("voided", Nullable(JsonSchemaType.String)),
                        ("reason", Nullable(JsonSchemaType.String))
                    )
                )
            )
        );

    public static OpenApiSchema VoidNumberRequest =>
        WithoutAdditionalProperties(Object(("number", AnyString), ("reason", AnyString)));

    public static OpenApiSchema VoidNumberResponse =>
        Object(("name", ResourceName), ("number", AnyString), ("id", NonNegativeInteger));

    public static OpenApiSchema ClosePeriodRequest =>
        WithoutAdditionalProperties(Object(("closed", BooleanWithDefault(true))));

    public static OpenApiSchema ArchiveNumbersRequest =>
        WithoutAdditionalProperties(WithOptionalProperty(Object(("position", PositiveInteger)), "period", AnyString));

    public static OpenApiSchema ArchiveNumbersResponse => Object(("removed", NonNegativeInteger));

    /// <summary>A new sequence; the last member is there when its name was removed before.</summary>
    public static OpenApiSchema CreateSequenceResponse =>
        WithOptionalProperty(Sequence, "removedNext", PositiveInteger);

    public static OpenApiSchema SequenceList => Object(("sequences", ListOf(Sequence)));

    /// <summary>
    /// What a <c>next</c> gives: texts and date of a sequence with a format, and the expiry when the request had a key.
    /// </summary>
    public static OpenApiSchema NextIdsResponse =>
        WithOptionalProperty(
            WithOptionalProperty(
                WithOptionalProperty(
                    WithOptionalProperty(
                        Object(("name", ResourceName), ("first", NonNegativeInteger), ("last", NonNegativeInteger)),
                        "text",
                        AnyString
                    ),
                    "texts",
                    ListOf(AnyString)
                ),
                "date",
                Date
            ),
            "keyExpires",
            Timestamp
        );

    public static OpenApiSchema IdempotencyKeyResponse =>
        WithOptionalProperty(
            WithOptionalProperty(
                WithOptionalProperty(
                    Object(
                        ("name", ResourceName),
                        ("key", IdempotencyKey),
                        ("first", NonNegativeInteger),
                        ("last", NonNegativeInteger),
                        ("keyExpires", Timestamp)
                    ),
                    "text",
                    AnyString
                ),
                "date",
                Date
            ),
            "void",
            BooleanWithDefault(false)
        );

    /// <summary>One of the two.</summary>
    public static OpenApiSchema UpdateSequenceRequest =>
        ObjectWithOptionalProperties(("keyRetentionMs", KeyRetentionMs), ("format", AnyString));

    public static OpenApiSchema CreateSequenceRequest =>
        ObjectWithOptionalProperties(
            ("start", IntegerRange(0, long.MaxValue, defaultValue: 1)),
            ("step", IntegerRange(1, SequenceRules.MaxStep, defaultValue: 1)),
            (
                "keyRetentionMs",
                IntegerRange(
                    IdempotencyKeyRules.MinRetentionMs,
                    IdempotencyKeyRules.MaxRetentionMs,
                    IdempotencyKeyRules.DefaultRetentionMs
                )
            ),
            ("format", AnyString),
            ("period", StringEnum("year", "month", "day")),
            ("yearBegins", AnyString),
            ("chronological", BooleanWithDefault(false)),
            ("starts", new OpenApiSchema { Type = JsonSchemaType.Object, AdditionalProperties = NonNegativeInteger })
        );

    public static OpenApiSchema ReleaseFenceRequest =>
        ObjectWithOptionalProperties(
            ("above", new OpenApiSchema { Type = JsonSchemaType.Integer | JsonSchemaType.Array }),
            ("advance", IntegerRange(0, long.MaxValue, defaultValue: 0)),
            ("allowNew", new OpenApiSchema { Type = JsonSchemaType.Boolean }),
            ("neverUsed", new OpenApiSchema { Type = JsonSchemaType.Boolean })
        );

    public static OpenApiSchema NextIdsRequest =>
        ObjectWithOptionalProperties(
            ("count", IdCount),
            ("create", BooleanWithDefault(true)),
            ("key", IdempotencyKey),
            ("date", Date)
        );

    public static OpenApiSchema BinaryBody => new() { Type = JsonSchemaType.String, Format = "binary" };

    public static OpenApiSchema Topic =>
        Object(
            ("name", ResourceName),
            ("id", PositiveInteger),
            ("first", PositiveInteger),
            ("last", NonNegativeInteger),
            ("bytes", NonNegativeInteger),
            (
                "limits",
                Object(
                    ("maxMessages", NonNegativeInteger),
                    ("maxBytes", NonNegativeInteger),
                    ("maxAgeMs", MaxMessageAgeMs),
                    ("onlyCovered", BooleanWithDefault(false))
                )
            ),
            ("checkpoint", NonNegativeInteger),
            ("readers", new OpenApiSchema { Type = JsonSchemaType.Object, AdditionalProperties = PositiveInteger })
        );

    public static OpenApiSchema TopicList => Object(("topics", ListOf(Topic)));

    /// <summary>
    /// What lets a topic's oldest messages go; 0 is no limit. Only covered: none before a checkpoint stands for it.
    /// </summary>
    public static OpenApiSchema TopicRetentionRequest =>
        ObjectWithOptionalProperties(
            ("maxMessages", NonNegativeInteger),
            ("maxBytes", NonNegativeInteger),
            ("maxAgeMs", MaxMessageAgeMs),
            ("onlyCovered", BooleanWithDefault(false))
        );

    public static OpenApiSchema SetConsumerOffsetRequest =>
        WithoutAdditionalProperties(Object(("next", CursorOrOffset)));

    /// <summary>A position in one topic. Clients treat it as opaque.</summary>
    public static OpenApiSchema Cursor => new() { Type = JsonSchemaType.String, Pattern = "^[0-9]+-[0-9]+$" };

    public static OpenApiSchema CursorOrOffset => new() { OneOf = [Cursor, PositiveInteger] };

    /// <summary>What was published; the expiry is there when the request had a key.</summary>
    public static OpenApiSchema PublishResponse =>
        WithOptionalProperty(Object(("name", ResourceName), ("offset", PositiveInteger)), "keyExpires", Timestamp);

    /// <summary>Messages, each with its data as text or in base64.</summary>
    public static OpenApiSchema MessagePage =>
        Object(
            (
                "messages",
                ListOf(
                    WithOptionalProperty(
                        WithOptionalProperty(
                            Object(
                                ("offset", PositiveInteger),
                                ("time", Timestamp),
                                ("type", AnyString),
                                ("cursor", Cursor)
                            ),
                            "data",
                            AnyString
                        ),
                        "base64",
                        AnyString
                    )
                )
            ),
            ("next", PositiveInteger),
            ("cursor", Cursor)
        );

    public static OpenApiSchema OpenSessionResponse => Object(("session", PositiveInteger));

    public static OpenApiSchema HealthResponse => Object(("status", AnyString));

    public static OpenApiSchema TransferLeaderRequest => Object(("to", IntegerRange(1, 255)));

    /// <summary>One of the four changes; only an addition may be a learner.</summary>
    public static OpenApiSchema ChangeMembersRequest =>
        ObjectWithOptionalProperties(
            ("add", AnyString),
            ("learner", BooleanWithDefault(false)),
            ("promote", IntegerRange(1, 255)),
            ("remove", IntegerRange(1, 255)),
            ("replace", IntegerRange(1, 255))
        );

    public static OpenApiSchema ChangeMembersResponse => Object(("member", IntegerRange(1, 255)));

    /// <summary>Rights by the beginnings of names; the hash is that of a token.</summary>
    public static OpenApiSchema SetUserRequest =>
        ObjectWithOptionalProperties(
            ("tokenSha256", AnyString),
            ("read", ListOf(AnyString)),
            ("write", ListOf(AnyString)),
            ("admin", ListOf(AnyString)),
            ("quotaPercent", IntegerRange(1, 100))
        );

    public static OpenApiSchema User =>
        Object(
            ("name", ResourceName),
            ("hasToken", new OpenApiSchema { Type = JsonSchemaType.Boolean }),
            ("read", ListOf(AnyString)),
            ("write", ListOf(AnyString)),
            ("admin", ListOf(AnyString)),
            ("quotaPercent", IntegerRange(1, 100))
        );

    public static OpenApiSchema UserList => Object(("users", ListOf(User)));

    public static OpenApiSchema QuotaList => Object(("quotas", ListOf(QuotaUsageEntry)));

    public static OpenApiSchema QuotaUsageEntry =>
        Object(
            ("user", Nullable(JsonSchemaType.String)),
            ("resource", AnyString),
            ("count", NonNegativeInteger),
            ("maxCount", NonNegativeInteger),
            ("bytes", NonNegativeInteger),
            ("maxBytes", NonNegativeInteger)
        );

    public static OpenApiSchema TransferLeaderResponse => Object(("leader", IntegerRange(1, 255)));

    public static OpenApiSchema ClusterStatusResponse =>
        Object(
            ("leader", Nullable(JsonSchemaType.Integer)),
            ("term", NonNegativeInteger),
            (
                "members",
                ListOf(
                    Object(
                        ("id", IntegerRange(1, 255)),
                        (
                            "role",
                            StringEnum(
                                "follower",
                                "leader",
                                "candidate",
                                "unreachable",
                                "joining",
                                "learner",
                                "awaited"
                            )
                        ),
                        ("voter", new OpenApiSchema { Type = JsonSchemaType.Boolean }),
                        ("applied", NonNegativeInteger),
                        ("address", AnyString),
                        ("version", AnyString)
                    )
                )
            )
        );

    public static OpenApiSchema ProblemDetails =>
        Object(
            ("type", AnyString),
            ("title", AnyString),
            ("status", IntegerRange(400, 599)),
            ("detail", AnyString),
            ("code", AnyString)
        );

    private static OpenApiSchema Nullable(JsonSchemaType type) => new() { Type = type | JsonSchemaType.Null };

    private static OpenApiSchema Timestamp => new() { Type = JsonSchemaType.String, Format = "date-time" };

    private static OpenApiSchema KeyRetentionMs =>
        IntegerRange(IdempotencyKeyRules.MinRetentionMs, IdempotencyKeyRules.MaxRetentionMs);

    private static OpenApiSchema MaxMessageAgeMs => IntegerRange(0, CommandCodec.MaxUnixTimeMs);

    private static OpenApiSchema Integer => new() { Type = JsonSchemaType.Integer, Format = "int64" };

    private static OpenApiSchema IntegerRange(long min, long max, long? defaultValue = null) =>
        new()
        {
            Type = JsonSchemaType.Integer,
            Format = "int64",
            Minimum = $"{min}",
            Maximum = $"{max}",
            Default = defaultValue is { } value ? JsonValue.Create(value) : null,
        };

    /// <summary>An object of which each member may be left out, and which has no others.</summary>
    private static OpenApiSchema ObjectWithOptionalProperties(params (string Name, OpenApiSchema Schema)[] properties)
    {
        var body = WithoutAdditionalProperties(Object(properties));
        body.Required!.Clear();
        return body;
    }

    private static OpenApiSchema WithoutAdditionalProperties(OpenApiSchema schema)
    {
        schema.AdditionalPropertiesAllowed = false;
        return schema;
    }

    private static OpenApiSchema WithOptionalProperty(OpenApiSchema schema, string name, OpenApiSchema property)
    {
        schema.Properties!.Add(name, property);
        return schema;
    }

    private static OpenApiSchema ListOf(OpenApiSchema items) => new() { Type = JsonSchemaType.Array, Items = items };

    private static OpenApiSchema Object(params (string Name, OpenApiSchema Schema)[] properties) =>
        new()
        {
            Type = JsonSchemaType.Object,
            Properties = properties.ToDictionary(
                property => property.Name,
                IOpenApiSchema (property) => property.Schema
            ),
            Required = properties.Select(property => property.Name).ToHashSet(StringComparer.Ordinal),
        };
}
