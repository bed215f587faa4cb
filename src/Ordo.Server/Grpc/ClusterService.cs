using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Member = Ordo.Protocol.V1.Member;

namespace Ordo.Server.Grpc;

/// <summary><c>ordo.v1.Cluster</c>: the members as this one sees them.</summary>
internal sealed class ClusterService(MemberHost host, int selfId, TimeSpan deadline) : Cluster.ClusterBase
{
    public override async Task<TransferLeaderReply> TransferLeader(
        TransferLeaderRequest request,
        ServerCallContext context
    )
    {
        var caller = Caller.FromHttpContext(context.GetHttpContext());
        GrpcFrontEnd.ThrowIfProblem(await caller.CatchUpAndCheckPermissionAsync(Permission.Admin, "", deadline));
        int? target = request.To == 0 ? null : (int)request.To;
        if (target is { } targetId && (await host.GetClusterStatusAsync()).Members.All(member => member.Id != targetId))
        {
            throw GrpcError.InvalidArgument($"There is no member {target}.").ToException();
        }

        var leader = await host.TransferLeaderAsync(target);
        return TransferLeaderEndpoint.GetTransferProblem(target, selfId, leader) is not { } problem
            ? new TransferLeaderReply { Leader = (uint)leader! }
            : throw new GrpcError(
                new Status(leader is null ? StatusCode.Unavailable : StatusCode.Aborted, problem.Detail),
                problem.ErrorCode
            ).ToException();
    }

    public override async Task<ChangeMembersReply> ChangeMembers(
        ChangeMembersRequest request,
        ServerCallContext context
    )
    {
        var caller = Caller.FromHttpContext(context.GetHttpContext());
        GrpcFrontEnd.ThrowIfProblem(await MembershipEndpoint.AuthorizeAsync(caller, deadline));
        var changeRequest = request.ChangeCase switch
        {
            ChangeMembersRequest.ChangeOneofCase.Add => new MembershipEndpoint.MembershipChangeRequest(
                request.Add,
                IsLearner: false,
                Change: null
            ),
            ChangeMembersRequest.ChangeOneofCase.AddLearner => new MembershipEndpoint.MembershipChangeRequest(
                request.AddLearner,
                IsLearner: true,
                Change: null
            ),
            ChangeMembersRequest.ChangeOneofCase.Promote => ToRequest(
                new MembershipChange.PromoteLearner((int)request.Promote)
            ),
            ChangeMembersRequest.ChangeOneofCase.Remove => ToRequest(
                new MembershipChange.RemoveMember((int)request.Remove)
            ),
            ChangeMembersRequest.ChangeOneofCase.Replace => ToRequest(
                new MembershipChange.ReplaceMember((int)request.Replace)
            ),
            _ => throw GrpcError.InvalidArgument("The request names no change.").ToException(),
        };
        var (member, failure) = await changeRequest.ExecuteAsync(host, caller.Principal, deadline);
        return failure is { } failed
            ? throw GrpcError.From(failed).ToException()
            : new ChangeMembersReply { Member = (uint)member };

        static MembershipEndpoint.MembershipChangeRequest ToRequest(MembershipChange change) =>
            new(AddressToAdd: null, IsLearner: false, change);
    }

    public override async Task<DescribeReply> Describe(DescribeRequest request, ServerCallContext context)
    {
        var cluster = await host.GetClusterStatusAsync();
        return new DescribeReply
        {
            Leader = (uint)(cluster.LeaderId ?? 0),
            Term = cluster.Term,
            ResponderId = (uint)selfId,
            ClusterId = cluster.Id?.ToString() ?? "",
            Members =
            {
                cluster.Members.Select(member => new Member
                {
                    Id = (uint)member.Id,
                    Role = member.Role,
                    Voter = member.IsVoter,
                    Applied = member.AppliedIndex,
                    Address = member.ApiAddress,
                }),
            },
        };
    }
}
