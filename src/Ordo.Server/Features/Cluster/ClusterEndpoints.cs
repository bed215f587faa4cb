using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that report the status and quotas of the cluster, and change its leader and members.</summary>
internal static class ClusterEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/v1/cluster", DescribeAsync)
            .Calls(ClusterOperations.Describe)
            .WithMetadata(new IgnoresQueryMetadata())
            .WithName("getCluster")
            .WithSummary("Describe the cluster as this member sees it, even without a quorum");
        routes
            .MapPost("/v1/cluster/init", InitializeAsync)
            .Calls(ClusterOperations.Initialize)
            .WithName("initializeCluster")
            .WithSummary("Create a new cluster from members with empty data directories")
            .WithDescription(
                "Send this request once, to any one member. It succeeds when the cluster serves requests. Repeat it "
                    + "after status 503 or 504."
            );
        routes
            .MapPost("/v1/cluster/transfer-leader", TransferLeaderAsync)
            .Calls(ClusterOperations.TransferLeader)
            .WithName("transferLeader")
            .WithSummary("Make another member the leader");
        routes
            .MapPost("/v1/cluster/members", ChangeMembersAsync)
            .Calls(ClusterOperations.ChangeMembers)
            .WithName("changeMembers")
            .WithSummary("Add, promote, remove or replace a member")
            .WithDescription(
                "A follower forwards the request to the leader, except for its own removal. A member that is added "
                    + "as a voter starts voting only after it has caught up with the leader's log."
            );
        routes
            .MapGet("/v1/cluster/quotas", ListQuotasAsync)
            .Calls(ClusterOperations.ListQuotas)
            .WithName("listQuotas")
            .WithSummary("List the usage and limit of each quota, for the cluster and for each user");
        routes
            .MapGet("/v1/cluster/settings", GetSettingsAsync)
            .Calls(ClusterOperations.GetSettings)
            .WithName("getSettings")
            .WithSummary("Get the settings that are stored in the cluster");
        routes
            .MapPut("/v1/cluster/settings", SetSettingsAsync)
            .Calls(ClusterOperations.SetSettings)
            .WithName("setSettings")
            .WithSummary("Replace the settings that are stored in the cluster");
    }

    private static Task<JsonResult<SettingsResponse>> GetSettingsAsync(RestCall call) =>
        call.RunAsync(ClusterOperations.GetSettings, new(), SettingsResponse.From);

    private static Task<JsonResult<SettingsResponse>> SetSettingsAsync(
        JsonBody<SettingsBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            ClusterOperations.SetSettings,
            new() { AutoCreateSequences = body.Value.AutoCreateSequences, Session = session.Request },
            SettingsResponse.From
        );

    private static Task<JsonResult<ClusterResponse>> DescribeAsync(RestCall call) =>
        call.RunAsync(ClusterOperations.Describe, new(), ClusterResponse.From);

    private static Task<JsonResult<InitializeResponse>> InitializeAsync(RestCall call) =>
        call.RunAsync(ClusterOperations.Initialize, new(), reply => new InitializeResponse(reply.ClusterId));

    private static Task<JsonResult<LeaderResponse>> TransferLeaderAsync(
        JsonBody<TransferLeaderBody> body,
        RestCall call
    ) =>
        call.RunAsync(
            ClusterOperations.TransferLeader,
            new() { To = (uint)(body.Value.To ?? 0) },
            reply => new LeaderResponse(reply.Leader)
        );

    private static Task<JsonResult<ChangeMembersResponse>> ChangeMembersAsync(
        JsonBody<ChangeMembersBody> body,
        RestCall call
    ) =>
        call.RunAsync(ClusterOperations.ChangeMembers, body.Value.ToRequest(), reply => new ChangeMembersResponse(
            reply.Member
        ));

    private static Task<JsonResult<QuotaListResponse>> ListQuotasAsync(RestCall call) =>
        call.RunAsync(ClusterOperations.ListQuotas, new() { Level = call.ReadLevel }, reply => new QuotaListResponse(
            reply.Quotas.Select(QuotaResponse.From)
        ));
}

[Description("The cluster as one member sees it.")]
internal sealed record ClusterResponse(
    uint? Leader,
    long Term,
    IEnumerable<MemberResponse> Members,
    BackendResponse Backend,
    [property: Description("The ID of the member that sent this response.")] uint Responder,
    [property: Description("The UUID of the cluster. Null while this member belongs to no cluster.")] string? ClusterId,
    [property: Description("How many sequences are suspended after a restore.")] int SuspendedSequences,
    [property: Description("Whether new sequence names are suspended after a restore.")] bool NewNamesSuspended,
    [property: Description("Warnings about the quotas that are at least 80% used, each with a remedy.")]
        IEnumerable<string> QuotaWarnings
)
{
    public static ClusterResponse From(DescribeReply cluster) =>
        new(
            cluster.Leader == 0 ? null : cluster.Leader,
            cluster.Term,
            cluster.Members.Select(MemberResponse.From),
            BackendResponse.From(cluster.Backend),
            cluster.ResponderId,
            RestJson.NullIfEmpty(cluster.ClusterId),
            cluster.SuspendedSequences,
            cluster.NewNamesSuspended,
            cluster.QuotaWarnings
        );
}

[Description(
    "The status of the backend that stores the log (Raft or etcd), as seen by the member that answers this "
        + "request."
)]
internal sealed record BackendResponse(
    [property: Description("Either raft or etcd.")] string Name,
    [property: Description("The addresses of the etcd servers, if the backend is etcd.")] IEnumerable<string> Endpoints,
    bool Healthy,
    [property: Description("Why the backend is not healthy.")] string Detail
)
{
    public static BackendResponse From(Backend backend) =>
        new(backend.Name, backend.Endpoints, backend.Healthy, backend.Detail);
}

[Description("A member of the cluster.")]
internal sealed record MemberResponse(
    uint Id,
    [property: Description(
        "The role is leader, follower, candidate, learner, joining, awaited or unreachable. A joining "
            + "member will vote once it has caught up. An awaited member is being replaced and has not rejoined "
            + "yet."
    )]
        string Role,
    bool Voter,
    [property: Description("The index of the last log entry that the member has applied.")] long Applied,
    string Address,
    string Version,
    [property: Description("The recent average duration of its log flushes. Null if unknown, or with etcd.")]
        double? FlushMs,
    [property: Description("An estimate of how many log entries it is behind the most advanced member.")] long Lag
)
{
    public static MemberResponse From(Member member) =>
        new(
            member.Id,
            member.Role,
            member.Voter,
            member.Applied,
            member.Address,
            member.Version,
            member.FlushMs == 0 ? null : member.FlushMs,
            member.Lag
        );
}

[Description("The new cluster.")]
internal sealed record InitializeResponse(string ClusterId);

[Description("Selects the new leader. Set `to` to a member ID, or omit it to let the current leader choose.")]
internal sealed record TransferLeaderBody([property: IntegerRange(1, MemberId.MaxValue)] long? To = null);

[Description("The new leader.")]
internal sealed record LeaderResponse(uint Leader);

[Description("A membership change. Set exactly one of the fields add, promote, remove and replace.")]
internal sealed record ChangeMembersBody(
    [property: Description(
        "The address of the member to add, as HOST:PORT. Use the port on which it listens for other members."
    )]
        string? Add = null,
    [property: Description("Whether the new member stays a learner instead of becoming a voter once it has caught up.")]
        bool Learner = false,
    [property: IntegerRange(1, MemberId.MaxValue), Description("The ID of the learner to promote to a voter.")]
        long? Promote = null,
    [property: IntegerRange(1, MemberId.MaxValue)] long? Remove = null,
    [property:
        IntegerRange(1, MemberId.MaxValue),
        Description("The ID of the member to replace because it has lost its data directory.")
    ]
        long? Replace = null
)
{
    public ChangeMembersRequest ToRequest() =>
        (Add, Learner, Promote, Remove, Replace) switch
        {
            ({ } address, false, null, null, null) => new() { Add = address },
            ({ } address, true, null, null, null) => new() { AddLearner = address },
            (null, false, { } id, null, null) => new() { Promote = (uint)id },
            (null, false, null, { } id, null) => new() { Remove = (uint)id },
            (null, false, null, null, { } id) => new() { Replace = (uint)id },
            _ => throw BindingException.Invalid(
                "Send exactly one of the fields add, promote, remove and replace. Use learner only with add."
            ),
        };
}

[Description("The member that was added or changed.")]
internal sealed record ChangeMembersResponse(uint Member);

[Description(
    "The quotas and their usage. The entries for the whole cluster come first, followed by the entries for each user."
)]
internal sealed record QuotaListResponse(IEnumerable<QuotaResponse> Quotas);

[Description("The usage and limit of a quota. A maximum of 0 means that the entry has no such limit.")]
internal sealed record QuotaResponse(
    [property: Description("Null if the entry describes the whole cluster.")] string? User,
    [property: Description(
        "Either memory, low-priority-memory, users, series, or a kind of data such as registers or archived-keys."
    )]
        string Resource,
    long Count,
    long MaxCount,
    long Bytes,
    long MaxBytes,
    [property: Description("The usage relative to the limit, or 0 without a limit.")] double UsedPercent
)
{
    public static QuotaResponse From(Quota quota) =>
        new(
            RestJson.NullIfEmpty(quota.User),
            quota.Resource,
            quota.Count,
            quota.MaxCount,
            quota.Bytes,
            quota.MaxBytes,
            quota.UsedPercent
        );
}

[Description("New values for the settings that are stored in the cluster.")]
internal sealed record SettingsBody([property: Description(SettingsResponse.AutoCreateHelp)] bool AutoCreateSequences);

[Description("The settings that are stored in the cluster.")]
internal sealed record SettingsResponse(
    [property: Description(SettingsResponse.AutoCreateHelp)] bool AutoCreateSequences
)
{
    public const string AutoCreateHelp = "Whether a request for IDs may create its sequence.";

    public static SettingsResponse From(SettingsReply settings) => new(settings.AutoCreateSequences);
}

[JsonSerializable(typeof(SettingsBody))]
[JsonSerializable(typeof(SettingsResponse))]
[JsonSerializable(typeof(ClusterResponse))]
[JsonSerializable(typeof(InitializeResponse))]
[JsonSerializable(typeof(TransferLeaderBody))]
[JsonSerializable(typeof(LeaderResponse))]
[JsonSerializable(typeof(ChangeMembersBody))]
[JsonSerializable(typeof(ChangeMembersResponse))]
[JsonSerializable(typeof(QuotaListResponse))]
internal sealed partial class ClusterJsonContext : JsonSerializerContext;
