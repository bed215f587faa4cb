using System.Text.Json.Nodes;
using Microsoft.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http.OpenApi;

/// <summary>The shapes of parameters, bodies and answers, with the state's own limits.</summary>
internal static class Schemas
{
    public static OpenApiSchema Name =>
        new()
        {
            Type = JsonSchemaType.String,
            Pattern = "^[A-Za-z0-9._:-]{1,200}$",
            MinLength = 1,
            MaxLength = SequenceName.MaxLength,
        };

    public static OpenApiSchema Key =>
        new()
        {
            Type = JsonSchemaType.String,
            Pattern = "^[!-~]{1,200}$",
            MinLength = 1,
            MaxLength = RequestKey.MaxLength,
        };

    public static OpenApiSchema Count => Number(1, SequenceRules.MaxCount, fallback: 1);

    public static OpenApiSchema Positive => Number(1, long.MaxValue);

    public static OpenApiSchema Id => Number(0, long.MaxValue);

    public static OpenApiSchema Text => new() { Type = JsonSchemaType.String };

    public static OpenApiSchema Flag(bool fallback) =>
        new() { Type = JsonSchemaType.Boolean, Default = JsonValue.Create(fallback) };

    public static OpenApiSchema OneOf(params string[] words) =>
        new()
        {
            Type = JsonSchemaType.String,
            Enum = [.. words.Select(word => (JsonNode)JsonValue.Create(word))],
            Default = JsonValue.Create(words[0]),
        };

    public static OpenApiSchema Date => new() { Type = JsonSchemaType.String, Format = "date" };

    /// <summary>A sequence; what follows the retention is there when it has a format.</summary>
    public static OpenApiSchema Sequence
    {
        get
        {
            var sequence = Object(
                ("name", Name),
                ("last", Whole),
                ("step", Positive),
                ("keyRetentionMs", KeyRetention)
            );
            (string Name, OpenApiSchema Schema)[] ofRegister =
            [
                ("format", Text),
                ("formats", ListOf(Object(("from", Nullable(JsonSchemaType.String)), ("format", Text)))),
                ("period", Nullable(JsonSchemaType.String)),
                ("yearBegins", Text),
                ("chronological", Flag(false)),
                (
                    "periods",
                    ListOf(
                        Object(
                            ("period", Text),
                            ("start", Id),
                            ("last", Whole),
                            ("lastText", Nullable(JsonSchemaType.String)),
                            ("keptFrom", Id),
                            ("voids", Id),
                            ("closed", Nullable(JsonSchemaType.String))
                        )
                    )
                ),
            ];
            return ofRegister.Aggregate(sequence, static (all, member) =>
                WithOptional(all, member.Name, member.Schema)
            );
        }
    }

    public static OpenApiSchema Register =>
        Object(
            (
                "numbers",
                ListOf(
                    Object(
                        ("number", Text),
                        ("period", Text),
                        ("id", Id),
                        ("date", Nullable(JsonSchemaType.String)),
                        ("time", Nullable(JsonSchemaType.String)),
                        ("key", Nullable(JsonSchemaType.String)),
                        ("voided", Nullable(JsonSchemaType.String)),
                        ("reason", Nullable(JsonSchemaType.String))
                    )
                )
            )
        );

    public static OpenApiSchema VoidBody => Closed(Object(("number", Text), ("reason", Text)));

    public static OpenApiSchema Void => Object(("name", Name), ("number", Text), ("id", Id));

    public static OpenApiSchema PeriodBody => Closed(Object(("closed", Flag(true))));

    public static OpenApiSchema ArchiveBody => Closed(WithOptional(Object(("position", Positive)), "period", Text));

    public static OpenApiSchema Archived => Object(("removed", Id));

    /// <summary>A new sequence; the last member is there when its name was removed before.</summary>
    public static OpenApiSchema Creation => WithOptional(Sequence, "removedNext", Positive);

    public static OpenApiSchema SequenceList => Object(("sequences", ListOf(Sequence)));

    /// <summary>
    /// What a <c>next</c> gives: texts and date of a sequence with a format, and the expiry when the request had a key.
    /// </summary>
    public static OpenApiSchema Ids =>
        WithOptional(
            WithOptional(
                WithOptional(
                    WithOptional(Object(("name", Name), ("first", Id), ("last", Id)), "text", Text),
                    "texts",
                    ListOf(Text)
                ),
                "date",
                Date
            ),
            "keyExpires",
            Instant
        );

    public static OpenApiSchema KeptKey =>
        WithOptional(
            WithOptional(
                WithOptional(
                    Object(("name", Name), ("key", Key), ("first", Id), ("last", Id), ("keyExpires", Instant)),
                    "text",
                    Text
                ),
                "date",
                Date
            ),
            "void",
            Flag(false)
        );

    /// <summary>One of the two.</summary>
    public static OpenApiSchema ChangeBody => Body(("keyRetentionMs", KeyRetention), ("format", Text));

    public static OpenApiSchema CreationBody =>
        Body(
            ("start", Number(0, long.MaxValue, fallback: 1)),
            ("step", Number(1, SequenceRules.MaxStep, fallback: 1)),
            (
                "keyRetentionMs",
                Number(RequestKey.MinRetentionMs, RequestKey.MaxRetentionMs, RequestKey.DefaultRetentionMs)
            ),
            ("format", Text),
            ("period", OneOf("year", "month", "day")),
            ("yearBegins", Text),
            ("chronological", Flag(false)),
            ("starts", new OpenApiSchema { Type = JsonSchemaType.Object, AdditionalProperties = Id })
        );

    public static OpenApiSchema ReleaseBody =>
        Body(
            ("above", new OpenApiSchema { Type = JsonSchemaType.Integer | JsonSchemaType.Array }),
            ("advance", Number(0, long.MaxValue, fallback: 0)),
            ("allowNew", new OpenApiSchema { Type = JsonSchemaType.Boolean }),
            ("neverUsed", new OpenApiSchema { Type = JsonSchemaType.Boolean })
        );

    public static OpenApiSchema NextBody =>
        Body(("count", Count), ("create", Flag(true)), ("key", Key), ("date", Date));

    public static OpenApiSchema Bytes => new() { Type = JsonSchemaType.String, Format = "binary" };

    public static OpenApiSchema Topic =>
        Object(
            ("name", Name),
            ("id", Positive),
            ("first", Positive),
            ("last", Id),
            ("bytes", Id),
            ("limits", Object(("maxMessages", Id), ("maxBytes", Id), ("maxAgeMs", Age), ("onlyCovered", Flag(false)))),
            ("checkpoint", Id),
            ("readers", new OpenApiSchema { Type = JsonSchemaType.Object, AdditionalProperties = Positive })
        );

    public static OpenApiSchema TopicList => Object(("topics", ListOf(Topic)));

    /// <summary>
    /// What lets a topic's oldest messages go; 0 is no limit. Only covered: none before a checkpoint stands for it.
    /// </summary>
    public static OpenApiSchema TopicLimitsBody =>
        Body(("maxMessages", Id), ("maxBytes", Id), ("maxAgeMs", Age), ("onlyCovered", Flag(false)));

    public static OpenApiSchema ReaderPlace => Closed(Object(("next", CursorOrOffset)));

    /// <summary>A position in one topic. Clients treat it as opaque.</summary>
    public static OpenApiSchema Cursor => new() { Type = JsonSchemaType.String, Pattern = "^[0-9]+-[0-9]+$" };

    public static OpenApiSchema CursorOrOffset => new() { OneOf = [Cursor, Positive] };

    /// <summary>What was published; the expiry is there when the request had a key.</summary>
    public static OpenApiSchema Publication =>
        WithOptional(Object(("name", Name), ("offset", Positive)), "keyExpires", Instant);

    /// <summary>Messages, each with its data as text or in base64.</summary>
    public static OpenApiSchema MessagePage =>
        Object(
            (
                "messages",
                ListOf(
                    WithOptional(
                        WithOptional(
                            Object(("offset", Positive), ("time", Instant), ("type", Text), ("cursor", Cursor)),
                            "data",
                            Text
                        ),
                        "base64",
                        Text
                    )
                )
            ),
            ("next", Positive),
            ("cursor", Cursor)
        );

    public static OpenApiSchema Session => Object(("session", Positive));

    public static OpenApiSchema Health => Object(("status", Text));

    public static OpenApiSchema TransferBody => Object(("to", Number(1, 255)));

    /// <summary>One of the four changes; only an addition may be a learner.</summary>
    public static OpenApiSchema MembersBody =>
        Body(
            ("add", Text),
            ("learner", Flag(false)),
            ("promote", Number(1, 255)),
            ("remove", Number(1, 255)),
            ("replace", Number(1, 255))
        );

    public static OpenApiSchema Member => Object(("member", Number(1, 255)));

    /// <summary>Rights by the beginnings of names; the hash is that of a token.</summary>
    public static OpenApiSchema UserBody =>
        Body(
            ("tokenSha256", Text),
            ("read", ListOf(Text)),
            ("take", ListOf(Text)),
            ("admin", ListOf(Text)),
            ("quotaPercent", Number(1, 100))
        );

    public static OpenApiSchema User =>
        Object(
            ("name", Name),
            ("hasToken", new OpenApiSchema { Type = JsonSchemaType.Boolean }),
            ("read", ListOf(Text)),
            ("take", ListOf(Text)),
            ("admin", ListOf(Text)),
            ("quotaPercent", Number(1, 100))
        );

    public static OpenApiSchema Users => Object(("users", ListOf(User)));

    public static OpenApiSchema Quotas => Object(("quotas", ListOf(Quota)));

    public static OpenApiSchema Quota =>
        Object(
            ("user", Nullable(JsonSchemaType.String)),
            ("resource", Text),
            ("count", Id),
            ("maxCount", Id),
            ("bytes", Id),
            ("maxBytes", Id)
        );

    public static OpenApiSchema Leader => Object(("leader", Number(1, 255)));

    public static OpenApiSchema Cluster =>
        Object(
            ("leader", Nullable(JsonSchemaType.Integer)),
            ("term", Id),
            (
                "members",
                ListOf(
                    Object(
                        ("id", Number(1, 255)),
                        (
                            "role",
                            OneOf("follower", "leader", "candidate", "unreachable", "joining", "learner", "awaited")
                        ),
                        ("voter", new OpenApiSchema { Type = JsonSchemaType.Boolean }),
                        ("applied", Id),
                        ("address", Text),
                        ("version", Text)
                    )
                )
            )
        );

    public static OpenApiSchema Problem =>
        Object(("type", Text), ("title", Text), ("status", Number(400, 599)), ("detail", Text), ("code", Text));

    private static OpenApiSchema Nullable(JsonSchemaType type) => new() { Type = type | JsonSchemaType.Null };

    private static OpenApiSchema Instant => new() { Type = JsonSchemaType.String, Format = "date-time" };

    private static OpenApiSchema KeyRetention => Number(RequestKey.MinRetentionMs, RequestKey.MaxRetentionMs);

    private static OpenApiSchema Age => Number(0, CommandCodec.MaxTimeMs);

    private static OpenApiSchema Whole => new() { Type = JsonSchemaType.Integer, Format = "int64" };

    private static OpenApiSchema Number(long least, long most, long? fallback = null) =>
        new()
        {
            Type = JsonSchemaType.Integer,
            Format = "int64",
            Minimum = $"{least}",
            Maximum = $"{most}",
            Default = fallback is { } value ? JsonValue.Create(value) : null,
        };

    /// <summary>An object of which each member may be left out, and which has no others.</summary>
    private static OpenApiSchema Body(params (string Name, OpenApiSchema Schema)[] members)
    {
        var body = Closed(Object(members));
        body.Required!.Clear();
        return body;
    }

    private static OpenApiSchema Closed(OpenApiSchema schema)
    {
        schema.AdditionalPropertiesAllowed = false;
        return schema;
    }

    private static OpenApiSchema WithOptional(OpenApiSchema schema, string name, OpenApiSchema member)
    {
        schema.Properties!.Add(name, member);
        return schema;
    }

    private static OpenApiSchema ListOf(OpenApiSchema items) => new() { Type = JsonSchemaType.Array, Items = items };

    private static OpenApiSchema Object(params (string Name, OpenApiSchema Schema)[] members) =>
        new()
        {
            Type = JsonSchemaType.Object,
            Properties = members.ToDictionary(member => member.Name, IOpenApiSchema (member) => member.Schema),
            Required = members.Select(member => member.Name).ToHashSet(StringComparer.Ordinal),
        };
}
