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
internal sealed class ClusterFace(MemberHost host, int self, TimeSpan deadline) : Cluster.ClusterBase
{
    public override async Task<TransferLeaderReply> TransferLeader(
        TransferLeaderRequest request,
        ServerCallContext context
    )
    {
        var caller = Caller.Of(context.GetHttpContext());
        MemberRequests.ThrowIf(await caller.AuthorizeAsync(Right.Admin, "", deadline));
        int? to = request.To == 0 ? null : (int)request.To;
        if (to is { } named && (await host.ClusterAsync()).Members.All(member => member.Id != named))
        {
            throw CallProblem.Invalid($"There is no member {to}.").AsException();
        }

        var leader = await host.TransferLeaderAsync(to);
        return TransferRoute.ProblemOf(to, self, leader) is not { } problem
            ? new TransferLeaderReply { Leader = (uint)leader! }
            : throw new CallProblem(
                new Status(leader is null ? StatusCode.Unavailable : StatusCode.Aborted, problem.Detail),
                problem.Code
            ).AsException();
    }

    public override async Task<ChangeMembersReply> ChangeMembers(
        ChangeMembersRequest request,
        ServerCallContext context
    )
    {
        var caller = Caller.Of(context.GetHttpContext());
        MemberRequests.ThrowIf(await MembersRoute.AuthorizeAsync(caller, deadline));
        var asked = request.ChangeCase switch
        {
            ChangeMembersRequest.ChangeOneofCase.Add => new MembersRoute.Asked(
                request.Add,
                IsLearner: false,
                Change: null
            ),
            ChangeMembersRequest.ChangeOneofCase.AddLearner => new MembersRoute.Asked(
                request.AddLearner,
                IsLearner: true,
                Change: null
            ),
            ChangeMembersRequest.ChangeOneofCase.Promote => Of(new MemberChange.Promote((int)request.Promote)),
            ChangeMembersRequest.ChangeOneofCase.Remove => Of(new MemberChange.Remove((int)request.Remove)),
            ChangeMembersRequest.ChangeOneofCase.Replace => Of(new MemberChange.Replace((int)request.Replace)),
            _ => throw CallProblem.Invalid("The request names no change.").AsException(),
        };
        var (member, failure) = await asked.CarryOutAsync(host, caller.Principal, deadline);
        return failure is { } failed
            ? throw CallProblem.Of(failed).AsException()
            : new ChangeMembersReply { Member = (uint)member };

        static MembersRoute.Asked Of(MemberChange change) => new(Add: null, IsLearner: false, change);
    }

    public override async Task<DescribeReply> Describe(DescribeRequest request, ServerCallContext context)
    {
        var cluster = await host.ClusterAsync();
        return new DescribeReply
        {
            Leader = (uint)(cluster.Leader ?? 0),
            Term = cluster.Term,
            AnsweredBy = (uint)self,
            ClusterId = cluster.Id?.ToString() ?? "",
            Members =
            {
                cluster.Members.Select(member => new Member
                {
                    Id = (uint)member.Id,
                    Role = member.Role,
                    Voter = member.Voter,
                    Applied = member.Applied,
                    Address = member.Address,
                }),
            },
        };
    }
}
