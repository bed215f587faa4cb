using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Ordo.Api.Tests.OpenApi;
using Ordo.Client;
using Ordo.Server.Features;
using Ordo.Server.Http;
using Ordo.Server.Json;

namespace Ordo.Api.Tests;

/// <summary>Checks that a field has the same name in the protos, in JSON and in .NET, except for its casing.</summary>
public sealed class FieldNameTests
{
    /// <summary>The .NET types that are not named after their message, with or without the suffix Info.</summary>
    private static readonly Dictionary<string, Type> TypesByMessage = new()
    {
        ["AcquireLockRequest"] = typeof(LockOptions),
        ["AdvanceSequenceResponse"] = typeof(AdvanceResult),
        ["Backend"] = typeof(ClusterBackend),
        ["CreateNodeRequest"] = typeof(NodeOptions),
        ["CreateSequenceRequest"] = typeof(SequenceOptions),
        ["CreateTopicRequest"] = typeof(TopicOptions),
        ["CreateUserRequest"] = typeof(UserOptions),
        ["Fence"] = typeof(LockFence),
        ["FetchMessagesResponse"] = typeof(ConsumerMessagePage),
        ["ListChildrenResponse"] = typeof(NodeChildren),
        ["ListEntriesRequest"] = typeof(RegisterFilter),
        ["ListEntriesResponse"] = typeof(RegisterEntryPage),
        ["LockStatus"] = typeof(LockInfo),
        ["Member"] = typeof(ClusterMember),
        ["Message"] = typeof(TopicMessage),
        ["MessagePage"] = typeof(TopicMessagePage),
        ["PublishResponse"] = typeof(OffsetRange),
        ["RegisterDetails"] = typeof(RegisterInfo),
        ["UpdateSequenceRequest"] = typeof(SequenceUpdate),
        ["UpdateSettingsRequest"] = typeof(ClusterSettingsUpdate),
        ["UpdateTopicRequest"] = typeof(TopicUpdate),
        ["UpdateUserRequest"] = typeof(UserUpdate),
        ["VoidNumberResponse"] = typeof(VoidedNumberInfo),
        ["WatchNodeResponse"] = typeof(NodeChangeSet),
    };

    private static readonly string[] MessagesWithoutModel =
    [
        // These become an exception and an IHeldLock.
        "Problem",
        "LockGrant",
        // These are choices, which .NET expresses as methods.
        "NodeCheck",
        "NodeOperation",
        "OmittedSequence",
        "TopicStart",
        "UsedNumbers",
        // These become a ResumePlan.
        "RejectedNumber",
        "ResumeCounter",
        // Only the CLI and the console check files of numbers.
        "NumberDifference",
        // Only the CLI and the console show reports.
        "PeriodTotals",
        "ReportRow",
        "ReportSection",
        // A client reads the audit log as a topic.
        "AuditRecord",
        // The client manages its session itself.
        "RequestItem",
        "ResponseItem",
        "NextGroupResult",
    ];

    /// <summary>These fields of a request come from the handle, or are parameters of the method.</summary>
    private static readonly string[] ArgumentFields = ["name", "path", "data", "readLevel", "wait", "fence", "session"];

    private static readonly string[] AllowedDifferences =
    [
        // The client computes these from other fields.
        "OffsetRange.count",
        "TopicMessage.nextCursor",
        "TopicMessage.text",
        "TopicMessage.traceContext",
        "TopicMessagePage.nextCursor",
        // The client joins the parts or pages.
        "ListChildrenResponse.nextAfter",
        // The client uses it for recursive operations.
        "ListChildrenResponse.subtreePaths",
        // The client creates the lease, and waits in the queue.
        "AcquireLockRequest.enqueue",
        "AcquireLockRequest.leaseId",
        "CreateNodeRequest.leaseId",
        "LockOptions.ttl",
        // The client hashes the token.
        "CreateUserRequest.tokenSha256",
        "UpdateUserRequest.tokenSha256",
        "UserOptions.token",
        "UserUpdate.token",
        // The client creates the parents with further requests.
        "NodeOptions.createParents",
        // In .NET, a property named Exceptions would suggest a list of errors.
        "ListEntriesRequest.exceptions",
        "RegisterFilter.onlyExceptions",
        // Only a report reads at an earlier position.
        "ListEntriesRequest.position",
        // Only the CLI and the console list deleted names.
        "Sequence.deleted",
        "Sequence.nextId",
        // Only the console warns with the first, and guards an edit with the second.
        "AdvanceSequenceResponse.closedPeriod",
        "UpdateUserRequest.expectedPermissions",
        // The handle has the name.
        "PublishResponse.name",
    ];

    private readonly OpenApiDocument _document = new();

    [Fact]
    public void Every_resource_has_a_public_type() =>
        AssertSameNames(
            MessagesWithoutModel,
            Protos
                .Messages.Where(type => !IsRequest(type) && !type.Name.EndsWith("Response", StringComparison.Ordinal))
                .Where(type => FindModel(type) is null)
                .Select(type => type.Name)
        );

    [Fact]
    public void Public_types_have_exactly_the_fields_of_their_messages()
    {
        Assert.Empty(TypesByMessage.Keys.Except(Protos.Messages.Select(type => type.Name)));
        AssertSameNames(AllowedDifferences, Protos.Messages.SelectMany(FindDifferences));
    }

    /// <summary>One message has the results of plain sequences, of registers and of key lookups.</summary>
    [Fact]
    public void Results_of_a_sequence_together_have_the_fields_of_their_message()
    {
        Type[] models = [typeof(IdRange), typeof(DocumentNumber), typeof(IdempotencyKeyInfo)];
        string[] computed = ["count", "id", "ids"];
        AssertSameNames(
            [.. GetFieldNames(Protocol.V1.NextResponse.Descriptor).Except(["name"]), .. computed],
            models.SelectMany(GetPropertyNames)
        );
    }

    [Fact]
    public void Written_JSON_has_exactly_the_fields_of_the_messages() =>
        Assert.All(Protos.Messages, type =>
            AssertSameNames(
                GetFieldNames(type),
                type.Fields.InDeclarationOrder().SelectMany(field => GetKeys(WriteMessageWith(field)))
            )
        );

    [Fact]
    public void OpenAPI_schemas_have_exactly_the_fields_of_the_messages() =>
        Assert.All(Protos.Messages.Where(type => _document.Schemas.ContainsKey(type.Name)), type =>
            AssertSameNames(GetFieldNames(type), GetKeys(_document.Schemas[type.Name]!["properties"]))
        );

    [Fact]
    public void OpenAPI_bodies_have_the_fields_that_are_not_in_the_path() =>
        Assert.All(RouteCatalog.All.Where(route => _document.Schemas.ContainsKey($"{route.Name}Body")), route =>
            AssertSameNames(
                GetFieldNames(route.Operation.Rpc.InputType)
                    .Except(route.OmittedFields)
                    .Except(route.Pattern.Split('{', '*', '}')),
                GetKeys(_document.Schemas[$"{route.Name}Body"]!["properties"])
            )
        );

    private static void AssertSameNames(IEnumerable<string> expected, IEnumerable<string> actual) =>
        Assert.Equal(expected.Order(StringComparer.Ordinal), actual.Distinct().Order(StringComparer.Ordinal));

    private static bool IsRequest(MessageDescriptor type) => type.Name.EndsWith("Request", StringComparison.Ordinal);

    private static Type? FindModel(MessageDescriptor type) =>
        TypesByMessage.GetValueOrDefault(type.Name)
        ?? typeof(IOrdoClient)
            .Assembly.GetExportedTypes()
            .Where(model => !MessagesWithoutModel.Contains(model.Name))
            .SingleOrDefault(model => model.Name == type.Name || model.Name == $"{type.Name}Info");

    /// <summary>Returns the names that only the message or only its .NET type has.</summary>
    private static IEnumerable<string> FindDifferences(MessageDescriptor type)
    {
        if (FindModel(type) is not { } model)
        {
            return [];
        }

        var fields = GetFieldNames(type).Except(IsRequest(type) ? ArgumentFields : []).ToList();
        return
        [
            .. fields.Except(GetPropertyNames(model)).Select(name => $"{type.Name}.{name}"),
            .. GetPropertyNames(model).Except(fields).Select(name => $"{model.Name}.{name}"),
        ];
    }

    private static IEnumerable<string> GetFieldNames(MessageDescriptor type) =>
        type.Fields.InDeclarationOrder().Select(field => JsonNamingPolicy.CamelCase.ConvertName(field.PropertyName));

    private static IEnumerable<string> GetPropertyNames(Type model) =>
        model
            .GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(property => property.GetIndexParameters().Length == 0)
            .Select(property => JsonNamingPolicy.CamelCase.ConvertName(property.Name));

    private static IEnumerable<string> GetKeys(JsonNode? json) =>
        json!.AsObject().Select(property => property.Key.Replace(ApiJson.Base64Suffix, "", StringComparison.Ordinal));

    /// <summary>Sets only one field, because the fields of a oneof exclude each other.</summary>
    private static JsonNode? WriteMessageWith(FieldDescriptor field)
    {
        var message = FieldBinder.CreateMessage(field.ContainingType);
        if (!field.IsMap)
        {
            var value = field.FieldType switch
            {
                FieldType.Message => FieldBinder.CreateMessage(field.MessageType),
                FieldType.Enum => ApiJson.GetValues(field.EnumType).First(),
                FieldType.Bool or FieldType.Double => field.Accessor.GetValue(message),
                _ => FieldBinder.Parse(field, "1"),
            };
            FieldBinder.Set(message, field, value);
        }

        return JsonNode.Parse(ApiJsonWriter.Format(message));
    }
}
