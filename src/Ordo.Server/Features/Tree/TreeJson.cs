using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

[Description("A transaction on the tree.")]
internal sealed record TreeTransactionBody(
    [property: Description("From 1 to 12,000 operations. Each sees the effects of those before it.")]
        TreeOperationBody[] Operations,
    [property: Description(TreeTransactionBody.LeaseHelp)] string? Lease = null
)
{
    public const string LeaseHelp = "The ID of the lease that owns new ephemeral nodes, from POST /v1/leases.";

    public UpdateTreeRequest ToRequest(SessionHeaders session)
    {
        var request = new UpdateTreeRequest
        {
            Operations = { Operations.Select(operation => operation.ToUpdate()) },
            Session = session.Request,
        };
        if (Lease is null)
        {
            return request;
        }

        // A client that forgets the mode would otherwise create a node that outlives the lease.
        if (!request.Operations.Any(update => update.Create is { Mode: NodeMode.Ephemeral }))
        {
            throw BindingException.Invalid("Only ephemeral nodes have a lease. Set mode to ephemeral, or omit lease.");
        }

        request.Lease = LeaseIdText.Parse(Lease);
        return request.Lease == 0 ? throw new BindingException(CommandErrors.LeaseNotFound) : request;
    }
}

[Description("One operation of a transaction. A field that does not apply to the operation is rejected.")]
internal sealed record TreeOperationBody(
    [property: Description("Use create, set, delete or check. A check requires that the node exists.")] string Op,
    [property: Description("The path of the node, such as /app/config.")] string Path,
    [property: Description("The data for create and set, as text. By default, the data is empty.")] string? Data = null,
    [property: Description("Binary data, as an alternative to `data`.")] byte[]? Base64 = null,
    [property: IntegerRange(0, int.MaxValue), Description(TreeOperationBody.VersionHelp)] long? ExpectVersion = null,
    [property: Description(TreeOperationBody.ModeHelp)] string? Mode = null,
    [property: Description(TreeOperationBody.SequentialHelp)] bool? Sequential = null,
    [property: IntegerRange(1, StateMachine.TreeRules.MaxTtlMs), Description(TreeOperationBody.TtlHelp)]
        long? TtlMs = null
)
{
    public const string VersionHelp = "The version that the node must have. By default, every version is accepted.";
    public const string SequentialHelp = "Whether to append an increasing ten-digit number to the new node's path.";
    public const string TtlHelp = "The time to live of a new node with the mode `ttl`, in milliseconds.";

    public const string ModeHelp =
        "When Ordo deletes the new node. A `persistent` node, the default, stays. An `ephemeral` node ends with its "
        + "lease. A `container` is deleted after its last child. A `ttl` node is deleted once it has no children and "
        + "its data has not been set for `ttlMs`.";

    public TreeUpdate ToUpdate()
    {
        var update = Op switch
        {
            "create" => new TreeUpdate { Path = Path, Create = ToCreation() },
            "set" => new TreeUpdate { Path = Path, SetData = ToDataUpdate() },
            "delete" => new TreeUpdate { Path = Path, Delete = ToCondition() },
            "check" => new TreeUpdate { Path = Path, Check = ToCondition() },
            _ => throw BindingException.InvalidValue("op", Op, "create, set, delete or check"),
        };
        return FindInapplicableField() is { } field
            ? throw BindingException.Invalid($"The field '{field}' does not apply to the operation '{Op}'. Omit it.")
            : update;
    }

    private string? FindInapplicableField() =>
        this switch
        {
            { Op: "create", ExpectVersion: not null } => "expectVersion",
            { Op: not "create", Mode: not null } => "mode",
            { Op: not "create", Sequential: not null } => "sequential",
            { Op: not "create", TtlMs: not null } => "ttlMs",
            { Op: "delete" or "check", Data: not null } => "data",
            { Op: "delete" or "check", Base64: not null } => "base64",
            _ => null,
        };

    private NodeCreation ToCreation() =>
        new()
        {
            Data = GetBytes(),
            Mode = Mode switch
            {
                "persistent" or null => NodeMode.Persistent,
                "ephemeral" => NodeMode.Ephemeral,
                "container" => NodeMode.Container,
                "ttl" => NodeMode.Ttl,
                _ => throw BindingException.InvalidValue("mode", Mode, "persistent, ephemeral, container or ttl"),
            },
            Sequential = Sequential == true,
            TtlMs = TtlMs ?? 0,
        };

    private NodeDataUpdate ToDataUpdate() =>
        ExpectVersion is { } version
            ? new() { Data = GetBytes(), ExpectedVersion = (int)version }
            : new() { Data = GetBytes() };

    private NodeCondition ToCondition() =>
        ExpectVersion is { } version ? new() { ExpectedVersion = (int)version } : new();

    private ByteString GetBytes() =>
        (Data, Base64) switch
        {
            (_, null) => ByteString.CopyFromUtf8(Data ?? ""),
            (null, _) => UnsafeByteOperations.UnsafeWrap(Base64),
            _ => throw BindingException.Invalid("An operation has both 'data' and 'base64'. Send only one of them."),
        };
}

[Description("The results of a transaction, one for each operation.")]
internal sealed record TreeTransactionResponse(IEnumerable<NodeResponse> Results)
{
    public static TreeTransactionResponse From(UpdateTreeReply reply) => new(reply.Results.Select(NodeResponse.From));
}

[Description("A node's full path and metadata. The result of a deletion or a check has no metadata.")]
internal sealed record NodeResponse(string Path, NodeStatResponse? Stat = null)
{
    public static NodeResponse From(TreeUpdateResult result) =>
        new(result.Path, result.Stat is null ? null : NodeStatResponse.From(result.Stat));
}

[Description("The metadata of a node, as in ZooKeeper's Stat. A position is what ZooKeeper calls a zxid.")]
internal sealed record NodeStatResponse(
    [property: Description("How often the data has been set since the node was created.")] int Version,
    [property: Description("How often a child has been created or deleted.")] int ChildrenVersion,
    [property: Description("How often the ACL has been set.")] int AclVersion,
    long CreatedPosition,
    long ModifiedPosition,
    long ChildrenChangedPosition,
    [property: Description("When the node was created, in UTC.")] string Created,
    [property: Description("When the data was last set, in UTC.")] string Modified,
    int DataLength,
    int ChildCount,
    [property: Description("The ID of the node's lease. Present only if the node is ephemeral.")] string? Lease = null
)
{
    public static NodeStatResponse From(NodeStatus stat) =>
        new(
            stat.Version,
            stat.ChildrenVersion,
            stat.AclVersion,
            (long)stat.CreatedPosition,
            (long)stat.ModifiedPosition,
            (long)stat.ChildrenChangedPosition,
            UnixTime.ToIsoString(stat.CreatedMs),
            UnixTime.ToIsoString(stat.ModifiedMs),
            stat.DataLength,
            stat.ChildCount,
            stat.Lease == 0 ? null : LeaseIdText.Format(stat.Lease)
        );
}

[Description("A page of the names of a node's children.")]
internal sealed record NodeChildrenResponse(
    IEnumerable<string> Children,
    [property: Description("The position of the read. To watch the children, use that of the first page.")]
        long Position,
    [property: Description("Whether another page follows.")] bool HasMore
)
{
    public static NodeChildrenResponse From(ListChildrenReply reply) =>
        new(reply.Names, (long)reply.Position, reply.HasMore);
}

[Description("Changes of the tree, in order. The changes of one transaction are never split between responses.")]
internal sealed record TreeChangesResponse(
    IEnumerable<NodeChangeResponse> Changes,
    [property: Description("The value for `after` in the next request, even if there are no changes.")] long Position,
    [property: Description("Whether changes up to `position` are unknown. If so, read the nodes again.")] bool Missed
)
{
    public static TreeChangesResponse From(ReadChangesReply reply) =>
        new(reply.Changes.Select(NodeChangeResponse.From), (long)reply.Position, reply.Missed);
}

[Description("A change of one node. All changes of one transaction have the same position.")]
internal sealed record NodeChangeResponse(
    long Position,
    [property: Description("One of created, deleted and changed. The last means that the data was set.")] string Kind,
    string Path
)
{
    /// <summary>Approximately how many more bytes a change takes in JSON than in protobuf.</summary>
    private const int JsonOverheadBytes = 50;

    public static NodeChangeResponse From(TreeEvent change)
    {
        var kind = change.Kind switch
        {
            TreeEventKind.Created => "created",
            TreeEventKind.Deleted => "deleted",
            TreeEventKind.DataChanged => "changed",
            _ => throw new UnreachableException(),
        };
        return new((long)change.Position, kind, change.Path);
    }

    public static long EstimateBytes(TreeEvent change) => change.CalculateSize() + JsonOverheadBytes;
}

[Description("The access control list of a node. Password hashes are hidden unless the caller may change the list.")]
internal sealed record NodeAclResponse(IEnumerable<AclEntryResponse> Acl);

[Description("One entry of an ACL, as in ZooKeeper.")]
internal sealed record AclEntryResponse(
    string Scheme,
    string Id,
    [property: Description("Any of read, write, create, delete and admin.")] IEnumerable<string> Permissions
)
{
    /// <summary>The names of the permissions, in the order of their bits.</summary>
    private static readonly string[] PermissionNames = ["read", "write", "create", "delete", "admin"];

    public static AclEntryResponse From(AclRule rule) =>
        new(rule.Scheme, rule.Id, PermissionNames.Where((_, bit) => (rule.Permissions & (1 << bit)) != 0));
}

[JsonSerializable(typeof(NodeAclResponse))]
[JsonSerializable(typeof(TreeTransactionBody))]
[JsonSerializable(typeof(TreeTransactionResponse))]
[JsonSerializable(typeof(NodeChildrenResponse))]
[JsonSerializable(typeof(TreeChangesResponse))]
internal sealed partial class TreeJsonContext : JsonSerializerContext;
