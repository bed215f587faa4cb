using Grpc.Core;
using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.Labs.Raft.Wire;

namespace Ordo.Systems.Labs.Raft;

/// <summary>The gRPC service that the other servers call.</summary>
internal sealed class RaftPeerGrpcService(RaftServer server) : RaftPeerService.RaftPeerServiceBase
{
    public override async Task<PeerResponse> RequestVote(PeerRequest request, ServerCallContext context)
    {
        ValidateSender(request.SenderId);
        var result = await server.HandleAsync<RequestVoteResult>(new RequestVote(request.Term, request.SenderId));
        return new PeerResponse { Term = result.Term, Success = result.VoteGranted };
    }

    public override async Task<PeerResponse> AppendEntries(PeerRequest request, ServerCallContext context)
    {
        ValidateSender(request.SenderId);
        var result = await server.HandleAsync<AppendEntriesResult>(new AppendEntries(request.Term, request.SenderId));
        return new PeerResponse { Term = result.Term, Success = result.Success };
    }

    private void ValidateSender(int id)
    {
        if (!server.IsPeer(id))
        {
            var error = $"Server {id} is not a peer of this server. Give all servers the same configuration file.";
            throw new RpcException(new Status(StatusCode.InvalidArgument, error));
        }
    }
}
