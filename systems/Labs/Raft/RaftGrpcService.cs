using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.Labs.Raft.Wire;

namespace Ordo.Systems.Labs.Raft;

/// <summary>The gRPC service that clients call.</summary>
internal sealed class RaftGrpcService(
    RaftServer server,
    IReadOnlyDictionary<int, HostAndPort> addresses,
    Action<string> print
) : RaftService.RaftServiceBase
{
    private const float MaxSuspendSeconds = TimeSpan.SecondsPerDay;

    public override async Task<GetLeaderResponse> GetLeader(EmptyMessage request, ServerCallContext context)
    {
        var result = await server.HandleAsync<GetLeaderResult>(new GetLeader());
        print("Command from client: getleader");
        if (result.LeaderId is not { } leader)
        {
            print("None");
            return new GetLeaderResponse { LeaderId = -1 };
        }

        print($"{leader} {addresses[leader]}");
        return new GetLeaderResponse { LeaderId = leader, Address = $"{addresses[leader]}" };
    }

    public override async Task<EmptyMessage> Suspend(SuspendRequest request, ServerCallContext context)
    {
        if (request.Period is not (>= 0 and <= MaxSuspendSeconds))
        {
            var error = $"Invalid period {request.Period}. Use 0 to {MaxSuspendSeconds} seconds.";
            throw new RpcException(new Status(StatusCode.InvalidArgument, error));
        }

        await server.HandleAsync<SuspendResult>(new Suspend(TimeSpan.FromSeconds(request.Period)));
        print($"Command from client: suspend {request.Period}");
        print($"Sleeping for {request.Period} seconds");
        return new EmptyMessage();
    }

    public override Task<EmptyMessage> RequestVote(EmptyMessage request, ServerCallContext context) =>
        throw RejectForeignPeer();

    public override Task<EmptyMessage> AppendEntries(EmptyMessage request, ServerCallContext context) =>
        throw RejectForeignPeer();

    private RpcException RejectForeignPeer()
    {
        const string Error = $"Rejected a server of another implementation. {RaftServer.ForeignPeerAdvice}";
        server.WarnOnce(Error);
        return new RpcException(new Status(StatusCode.FailedPrecondition, Error));
    }
}
