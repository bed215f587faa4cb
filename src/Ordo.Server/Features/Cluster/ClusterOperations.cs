using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using Member = Ordo.Protocol.V1.Member;
using MemberChange = Ordo.Protocol.V1.ChangeMembersRequest.ChangeOneofCase;

namespace Ordo.Server.Operations;

/// <summary>Reports the status and quotas of the cluster, and changes its leader and members.</summary>
internal static class ClusterOperations
{
    private const int MaxQuotaWarnings = 10;

    /// <summary>
    /// Returns the cluster status to any user. The member answers from its local state, because operators need the
    /// status most when there is no quorum.
    /// </summary>
    public static readonly ActionOperation<DescribeRequest, DescribeReply> Describe = new(
        Cluster.Descriptor,
        nameof(Describe),
        Permission.None
    )
    {
        Target = _ => "",
        Level = _ => ReadLevel.Local,
        Run = (_, call) => DescribeAsync(call),
    };

    public static readonly InitializeOperation Initialize = new()
    {
        Errors = [AlreadyInitialized, Rejected, OutcomeUnknown],
    };

    public static readonly ActionOperation<TransferLeaderRequest, TransferLeaderReply> TransferLeader = new(
        Cluster.Descriptor,
        nameof(TransferLeader),
        Permission.Admin
    )
    {
        Target = _ => "",
        Run = TransferLeaderAsync,
        Errors = [Rejected, NotLeader, LeaderTransferFailed, StaleFencingToken],
    };

    public static readonly ActionOperation<ChangeMembersRequest, ChangeMembersReply> ChangeMembers = new(
        Cluster.Descriptor,
        nameof(ChangeMembers),
        Permission.Admin
    )
    {
        Target = _ => "",
        Validate = ValidateChange,
        Run = ChangeMembersAsync,
        Errors = [Rejected, OutcomeUnknown, StaleFencingToken],
    };

    public static readonly ReadOperation<ListQuotasRequest, ListQuotasReply> ListQuotas = new(
        Cluster.Descriptor,
        nameof(ListQuotas),
        Permission.Admin
    )
    {
        Target = _ => "",
        Level = request => request.Level,
        Read = (_, state) => new ListQuotasReply { Quotas = { QuotaList.Create(state).Select(ToQuota) } },
    };

    public static readonly ReadOperation<GetSettingsRequest, SettingsReply> GetSettings = new(
        Cluster.Descriptor,
        nameof(GetSettings),
        Permission.None
    )
    {
        Target = _ => "",
        Read = (_, state) => new SettingsReply { AutoCreateSequences = state.Sequences.IsAutoCreateEnabled },
    };

    public static readonly CommandOperation<SetSettingsRequest, SettingsReply> SetSettings = new(
        Cluster.Descriptor,
        nameof(SetSettings)
    )
    {
        ToCommand = request => new SetAutoCreateCommand(request.AutoCreateSequences),
        Session = request => request.Session,
        ToReply = (request, _) => new SettingsReply { AutoCreateSequences = request.AutoCreateSequences },
    };

    private static async Task<OperationResult<DescribeReply>> DescribeAsync(OperationCall call)
    {
        var cluster = await call.Member.GetClusterStatusAsync();
        return new DescribeReply
        {
            Leader = (uint)(cluster.LeaderId ?? 0),
            Term = cluster.Term,
            ResponderId = (uint)call.Member.Id,
            ClusterId = cluster.Id?.ToString() ?? "",
            SuspendedSequences = call.Member.Metrics.Features.SuspendedSequenceCount,
            NewNamesSuspended = call.Member.Metrics.Features.AreNewNamesSuspended,
            QuotaWarnings = { ListQuotaWarnings(call) },
            Backend = new Backend
            {
                Name = cluster.Backend.Name,
                Endpoints = { cluster.Backend.Endpoints },
                Healthy = cluster.Backend.IsHealthy,
                Detail = cluster.Backend.Detail,
            },
            Members =
            {
                cluster.Members.Select(member => new Member
                {
                    Id = (uint)member.Id,
                    Role = member.Role,
                    Voter = member.IsVoter,
                    Applied = member.AppliedIndex,
                    Address = member.ApiAddress,
                    Version = member.SoftwareVersion,
                    Lag = cluster.GetLag(member),
                    FlushMs = Math.Round(member.FlushTime.TotalMilliseconds, 3),
                }),
            },
        };
    }

    private static async Task<OperationResult<TransferLeaderReply>> TransferLeaderAsync(
        TransferLeaderRequest request,
        OperationCall call
    )
    {
        var members = (await call.Member.GetClusterStatusAsync()).Members.Select(member => (uint)member.Id).ToList();
        if (request.To != 0 && !members.Contains(request.To))
        {
            return OperationError.Invalid(
                $"There is no member {request.To}. Use one of these member IDs: {string.Join(", ", members)}."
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

        if (await call.CheckFenceAsync() is { } fenceError)
        {
            return fenceError;
        }

        int? target = request.To == 0 ? null : (int)request.To;
        if (
            await call.Member.Membership.TransferLeaderAsync(call.Caller.Principal, target)
            is not var (previous, leader)
        )
        {
            return new OperationError(NotLeader, "This member does not know the leader. Retry after the election.");
        }

        if (leader == target || (target is null && leader != previous))
        {
            return new TransferLeaderReply { Leader = (uint)leader };
        }

        var cause = target is null
            ? "No other member has taken over as leader, because no other voter is reachable and up to date."
            : $"Member {target} has not become the leader, because it is unreachable, is not a voter, or "
                + "is missing too many log entries.";
        return new OperationError(LeaderTransferFailed, $"{cause} Member {leader} leads.");
    }

    private static string? ValidateChange(ChangeMembersRequest request)
    {
        if (request.ChangeCase == MemberChange.None)
        {
            return "The request contains no change. Add, promote, remove or replace one member.";
        }

        if (GetAddressToAdd(request) is { } address)
        {
            return MemberAddress.TryParse(address) is null
                ? $"Invalid address {ClientInputText.QuoteAndTruncate(address)}. Use HOST:PORT, where PORT is "
                    + "the member's peer port."
                : null;
        }

        var id = GetMemberToChange(request);
        return id is > 0 and <= MemberId.MaxValue ? null : $"Invalid member ID {id}. Use 1 to {MemberId.MaxValue}.";
    }

    private static string? GetAddressToAdd(ChangeMembersRequest request) =>
        request.ChangeCase switch
        {
            MemberChange.Add => request.Add,
            MemberChange.AddLearner => request.AddLearner,
            _ => null,
        };

    private static uint GetMemberToChange(ChangeMembersRequest request) =>
        request.ChangeCase switch
        {
            MemberChange.Promote => request.Promote,
            MemberChange.Remove => request.Remove,
            _ => request.Replace,
        };

    private static async Task<OperationResult<ChangeMembersReply>> ChangeMembersAsync(
        ChangeMembersRequest request,
        OperationCall call
    )
    {
        // Adding a member opens a connection to an address that the client chose. A revoked admin must not be able to
        // trigger that connection. So catch up with the leader first, and then check the permission. Without user
        // accounts, there is no admin to revoke, so skip this step. In both cases, the leader checks the permission
        // before it changes the members.
        var caller = call.Caller;
        if (
            caller.User is not null
            && await caller.CatchUpAndCheckPermissionAsync(Permission.Admin, "", call.Timeout) is { } denial
        )
        {
            return denial;
        }

        if (await call.CheckFenceAsync() is { } fenceError)
        {
            return fenceError;
        }

        var kind = request.ChangeCase switch
        {
            MemberChange.Add => MembershipRequestKind.AddVoter,
            MemberChange.AddLearner => MembershipRequestKind.AddLearner,
            MemberChange.Promote => MembershipRequestKind.Promote,
            MemberChange.Remove => MembershipRequestKind.Remove,
            _ => MembershipRequestKind.Replace,
        };
        var change = new MembershipRequest(kind, (int)GetMemberToChange(request), GetAddressToAdd(request) ?? "");
        var (id, failure) = await call.Member.Membership.ChangeAsync(caller.Principal, change, call.Timeout);
        return failure is null ? new ChangeMembersReply { Member = (uint)id } : OperationError.From(failure.Value);
    }

    /// <summary>Returns the warnings that the caller may see. Those about the whole cluster come first.</summary>
    private static IEnumerable<string> ListQuotaWarnings(OperationCall call)
    {
        var quotas = call.Member.Metrics.Features.Quotas.Where(quota => quota.NeedsWarning);
        if (!call.Caller.MaySeeOtherUsers)
        {
            var self = call.Caller.User?.Name;
            quotas = quotas
                .Where(quota => quota.User is null || quota.User == self)
                .Select(quota => quota with { LargestOwner = null });
        }

        var ordered = quotas
            .OrderBy(quota => quota.User is not null)
            .ThenByDescending(quota => quota.UsedPercent)
            .ToList();
        var warnings = ordered.Take(MaxQuotaWarnings).Select(QuotaAdvice.FormatWarning);
        return ordered.Count > MaxQuotaWarnings
            ? warnings.Append(
                $"In total, {ordered.Count:N0} quotas are full or almost full. An admin can list them with "
                    + "'ordo cluster quotas'."
            )
            : warnings;
    }

    private static Quota ToQuota(QuotaStatus quota) =>
        new()
        {
            User = quota.User ?? "",
            Resource = quota.Name,
            Count = quota.Count,
            MaxCount = quota.MaxCount,
            Bytes = quota.Bytes,
            MaxBytes = quota.MaxBytes,
            UsedPercent = quota.UsedPercent,
        };
}
