using Grpc.Core;
using Ordo.Classics.Raft.Wire;

namespace Ordo.Classics.Raft;

/// <summary>The gRPC service that the lab's servers and clients call.</summary>
internal sealed class RaftGrpcService(RaftLabServer server) : RaftService.RaftServiceBase
{
    public override Task<RequestVoteResponse> RequestVote(RequestVoteRequest request, ServerCallContext context) =>
        Task.FromResult(server.RunStep((node, now) => node.HandleRequestVote(request, now)));

    public override Task<AppendEntriesResponse> AppendEntries(
        AppendEntriesRequest request,
        ServerCallContext context
    ) => Task.FromResult(server.RunStep((node, now) => node.HandleAppendEntries(request, now)));

    public override Task<GetLeaderResponse> GetLeader(GetLeaderRequest request, ServerCallContext context) =>
        Task.FromResult(ToGetLeaderResponse(server.GetAndPrintLeaderOrVotedFor()));

    public override Task<SuspendResponse> Suspend(SuspendRequest request, ServerCallContext context)
    {
        server.Suspend(request.Period);
        return Task.FromResult(new SuspendResponse());
    }

    public override Task<SetValResponse> SetVal(SetValRequest request, ServerCallContext context) =>
        server.SetValueAsync(request);

    public override Task<GetValResponse> GetVal(GetValRequest request, ServerCallContext context) =>
        Task.FromResult(server.GetValue(request));

    public static GetLeaderResponse ToGetLeaderResponse(RaftServerConfig? leader) =>
        new() { LeaderId = leader?.Id ?? -1, Address = leader?.Address.ToString() ?? "" };
}

/// <summary>Serves the lab client written by GitHub user DamirNabiull, which expects its own gRPC service.</summary>
internal sealed class RaftClientGrpcService(RaftLabServer server) : ClientService.ClientServiceBase
{
    public override Task<ConnectResponse> Connect(EmptyMessage request, ServerCallContext context) =>
        Task.FromResult(
            server.RunStep((node, _) => new ConnectResponse { Term = node.Term, Id = server.SelfConfig.Id })
        );

    public override Task<GetLeaderResponse> GetLeader(EmptyMessage request, ServerCallContext context) =>
        Task.FromResult(RaftGrpcService.ToGetLeaderResponse(server.GetAndPrintLeaderOrVotedFor()));

    public override Task<EmptyMessage> Suspend(SuspendSecondsRequest request, ServerCallContext context)
    {
        server.Suspend(request.Value);
        return Task.FromResult(new EmptyMessage());
    }

    public override Task<SetValResponse> SetVal(SetValRequest request, ServerCallContext context) =>
        server.SetValueAsync(request);

    public override Task<GetValResponse> GetVal(GetValRequest request, ServerCallContext context) =>
        Task.FromResult(server.GetValue(request));
}

/// <summary>Serves the lab client written by GitHub user ummagumm-a, which expects its own gRPC service.</summary>
internal sealed class SnakeCaseClientGrpcService(RaftLabServer server) : Wire.Raft.RaftBase
{
    public override Task<GetLeaderReply> get_leader(EmptyMessage request, ServerCallContext context) =>
        Task.FromResult(
            server.GetAndPrintLeaderOrVotedFor() is { } leader
                ? new GetLeaderReply
                {
                    Leader = new GetLeaderPosAnswer { LeaderId = (uint)leader.Id, LeaderAddress = $"{leader.Address}" },
                }
                : new GetLeaderReply { EmptyMessage = new EmptyMessage() }
        );

    public override Task<EmptyMessage> suspend(SuspendRequest request, ServerCallContext context)
    {
        server.Suspend(request.Period);
        return Task.FromResult(new EmptyMessage());
    }

    public override Task<SetValResponse> setval(SetValRequest request, ServerCallContext context) =>
        server.SetValueAsync(request);

    public override Task<GetValResponse> getval(GetValRequest request, ServerCallContext context) =>
        Task.FromResult(server.GetValue(request));
}
