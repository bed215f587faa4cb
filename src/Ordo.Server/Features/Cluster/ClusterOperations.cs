using Google.Protobuf.WellKnownTypes;
using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using Member = Ordo.Protocol.V1.Member;

namespace Ordo.Server.Features;

/// <summary>Reports the status and quotas of the cluster, and changes its leader and members.</summary>
internal static class ClusterOperations
{
    private const int MaxQuotaWarnings = 10;

    /// <summary>
    /// Returns the cluster status to any user. The member answers from its local state, because operators need the
    /// status most when there is no quorum.
    /// </summary>
    public static readonly ActionOperation<GetClusterRequest, Cluster> Get = new(Permission.None)
    {
        IsAlwaysLocal = true,
        Run = (_, call) => DescribeAsync(call),
        HasPriority = true,
    };

    public static readonly InitializeOperation Initialize = new() { LogsSuccess = true };

    public static readonly ActionOperation<TransferLeaderRequest, TransferLeaderResponse> TransferLeader = new(
        Permission.Admin
    )
    {
        Run = TransferLeaderAsync,
        LogsSuccess = true,
        HasPriority = true,
    };

    public static readonly ActionOperation<AddMemberRequest, AddMemberResponse> AddMember = new(Permission.Admin)
    {
        Validate = request =>
            MemberAddress.TryParse(request.PeerAddress) is null
                ? $"Invalid address {ClientInputText.QuoteAndTruncate(request.PeerAddress)}. Use HOST:PORT, where "
                    + "PORT is the member's peer port."
                : null,
        Run = AddMemberAsync,
        HasPriority = true,
    };

    public static readonly ActionOperation<PromoteMemberRequest, Empty> PromoteMember =
        ChangeMember<PromoteMemberRequest>(MembershipRequestKind.Promote, request => request.Id);

    public static readonly ActionOperation<ReplaceMemberRequest, Empty> ReplaceMember =
        ChangeMember<ReplaceMemberRequest>(MembershipRequestKind.Replace, request => request.Id);

    public static readonly ActionOperation<RemoveMemberRequest, Empty> RemoveMember = ChangeMember<RemoveMemberRequest>(
        MembershipRequestKind.Remove,
        request => request.Id
    );

    public static readonly ReadOperation<GetQuotasRequest, GetQuotasResponse> GetQuotas = new(Permission.Admin)
    {
        Read = (_, state, _) => QuotaReport.Create(state),
    };

    public static readonly ReadOperation<GetSettingsRequest, ClusterSettings> GetSettings = new(Permission.None)
    {
        Read = (_, state, _) => new ClusterSettings { AutoCreateSequences = state.Sequences.IsAutoCreateEnabled },
    };

    public static readonly CommandOperation<UpdateSettingsRequest, ClusterSettings> UpdateSettings = new()
    {
        Validate = request =>
            request.HasAutoCreateSequences ? null : "The request changes nothing. Send autoCreateSequences.",
        ToCommand = request => new SetAutoCreateCommand(request.AutoCreateSequences),
        ToReply = (request, _) => new ClusterSettings { AutoCreateSequences = request.AutoCreateSequences },
    };

    private static async Task<OperationResult<Cluster>> DescribeAsync(OperationCall call)
    {
        var cluster = await call.Member.GetClusterStatusAsync();
        return new Cluster
        {
            Id = cluster.Id?.ToString() ?? "",
            Name = call.Member.ClusterName,
            Leader = (uint)(cluster.LeaderId ?? 0),
            Term = cluster.Term,
            Members = { cluster.Members.Select(ToMember) },
            Responder = (uint)call.Member.Id,
            Backend = new Backend
            {
                Name = cluster.Backend.Name,
                Endpoints = { cluster.Backend.Endpoints },
                Healthy = cluster.Backend.IsHealthy,
                Detail = cluster.Backend.Detail,
            }.WithoutEmptyFields(),
            Health = HealthRules.GetHealth(cluster),
            HealthDetail = HealthRules.Explain(cluster),
            FeatureLevel = (uint)cluster.FeatureLevel,
            FeatureLevelDetail = cluster.FeatureLevelObstacle ?? "",
            SuspendedSequenceCount = call.Member.Metrics.Features.SuspendedSequenceCount,
            NewNamesSuspended = call.Member.Metrics.Features.AreNewNamesSuspended,
            QuotaWarnings = { ListQuotaWarnings(call) },
            CertificateExpiresAt = call.Host.GetCertificateExpiry()?.ToTimestamp(),
        }.WithoutEmptyFields();

        Member ToMember(ClusterMemberInfo member)
        {
            var message = new Member
            {
                Id = (uint)member.Id,
                Role = member.Role,
                Voter = member.IsVoter,
                Learner = !member.ShouldBeVoter,
                AppliedIndex = member.AppliedIndex,
                Address = member.ApiAddress,
                Version = member.SoftwareVersion,
                FlushTime = member.FlushTime == TimeSpan.Zero ? null : member.FlushTime.ToDuration(),
                Term = member.Term,
                Lag = cluster.GetLag(member),
                Problem = HealthRules.FindProblem(member) ?? "",
                SnapshotTransfer = member.SnapshotTransfer is var (received, total)
                    ? new SnapshotTransfer { ReceivedBytes = received, TotalBytes = total }
                    : null,
                BackupConfirmedAt = ToTime(member.Host.BackupConfirmedAt),
                CertificateExpiresAt = ToTime(member.Host.CertificateExpiresAt),
            }.WithoutEmptyFields();
            if (member.Host.FreeDiskBytes is { } freeDiskBytes)
            {
                message.FreeDiskBytes = freeDiskBytes;
            }

            return message;
        }

        static Timestamp? ToTime(uint unixSeconds) => unixSeconds == 0 ? null : new Timestamp { Seconds = unixSeconds };
    }

    private static async Task<OperationResult<TransferLeaderResponse>> TransferLeaderAsync(
        TransferLeaderRequest request,
        OperationCall call
    )
    {
        var members = (await call.Member.GetClusterStatusAsync()).Members.Select(member => (uint)member.Id).ToList();
        if (request.HasMemberId && !members.Contains(request.MemberId))
        {
            return OperationError.Invalid(
                $"There is no member {request.MemberId}. Use one of these member IDs: {string.Join(", ", members)}."
            );
        }

        if (await call.Caller.CatchUpAndCheckPermissionAsync(Permission.Admin, "", call.Timeout) is { } denial)
        {
            return denial;
        }

        if (call.Member.LeaderTransferRejection is { } rejection)
        {
            return new OperationError(Rejected, rejection);
        }

        int? target = request.HasMemberId ? (int)request.MemberId : null;
        if (
            await call.Member.Membership.TransferLeaderAsync(call.Caller.Principal, target)
            is not var (previous, leader)
        )
        {
            return new OperationError(Unavailable, "This member does not know the leader. Retry after the election.");
        }

        if (leader == target || (target is null && leader != previous))
        {
            return new TransferLeaderResponse { Leader = (uint)leader };
        }

        var cause = target is null
            ? "No other member has taken over as leader, because no other voter is reachable and up to date."
            : $"Member {target} has not become the leader, because it is unreachable, is not a voter, or "
                + "is missing too many log entries.";
        return new OperationError(Rejected, $"{cause} Member {leader} leads.");
    }

    private static ActionOperation<TRequest, Empty> ChangeMember<TRequest>(
        MembershipRequestKind kind,
        Func<TRequest, uint> getId
    )
        where TRequest : class =>
        new(Permission.Admin)
        {
            Validate = request =>
                getId(request) is > 0 and <= MemberId.MaxValue
                    ? null
                    : $"Invalid member ID {getId(request)}. Use 1 to {MemberId.MaxValue}.",
            Run = async (request, call) =>
            {
                var changed = await ChangeMembersAsync(new MembershipRequest(kind, (int)getId(request), ""), call);
                return changed.IsError ? changed.Error : new Empty();
            },
            HasPriority = true,
        };

    private static async Task<OperationResult<AddMemberResponse>> AddMemberAsync(
        AddMemberRequest request,
        OperationCall call
    )
    {
        var kind = request.Learner ? MembershipRequestKind.AddLearner : MembershipRequestKind.AddVoter;
        var added = await ChangeMembersAsync(new MembershipRequest(kind, 0, request.PeerAddress), call);
        return added.IsError ? added.Error : new AddMemberResponse { Id = (uint)added.Value };
    }

    /// <summary>Returns the ID of the member that the change has affected.</summary>
    private static async Task<OperationResult<int>> ChangeMembersAsync(MembershipRequest change, OperationCall call)
    {
        // Adding a member opens a connection to an address that the client chose. A revoked admin must not be able to
        // trigger that connection. So catch up with the leader first, and then check the permission. Without user
        // accounts, there is no admin to revoke, so skip this step. In both cases, the leader checks the permission
        // before it changes the members.
        var caller = call.Caller;
        if (
            caller.MustAuthenticate
            && await caller.CatchUpAndCheckPermissionAsync(Permission.Admin, "", call.Timeout) is { } denial
        )
        {
            return denial;
        }

        var (id, failure) = await call.Member.Membership.ChangeAsync(caller.Principal, change, call.Timeout);
        if (id == 0 && failure is { Kind: Replication.FailureKind.Rejected } noMember)
        {
            return new OperationError(NotFound, noMember.Reason);
        }

        return failure is null ? id : OperationError.From(failure.Value);
    }

    /// <summary>Returns the warnings that the caller may see. Those about the whole cluster come first.</summary>
    private static IEnumerable<string> ListQuotaWarnings(OperationCall call)
    {
        var caller = call.Caller;
        var ordered = call
            .Member.Metrics.Features.Quotas.Where(quota => quota.Warning is not null)
            .Where(quota => caller.MayReadAllNames || quota.User is null || quota.User == caller.User?.Name)
            .OrderBy(quota => quota.User is not null)
            .ThenByDescending(quota => quota.UsedPercent)
            .ToList();
        var warnings = ordered
            .Take(MaxQuotaWarnings)
            .Select(quota => caller.MayReadAllNames ? quota.WarningWithDetails : quota.Warning!);
        return ordered.Count > MaxQuotaWarnings
            ? warnings.Append($"In total, {ordered.Count:N0} quotas are full or almost full.")
            : warnings;
    }
}
