using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Ordo.Cli.Clients;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Waits for local members with the standard gRPC health check, which needs no credentials.</summary>
internal static class MemberReadiness
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    public static async Task WaitUntilReadyAsync(ClusterFileMember member, CancellationToken stop)
    {
        var server = new ApiServerAddress(member.Address, member.ApiPort);
        while (!await IsReadyAsync(server, stop))
        {
            await Task.Delay(PollInterval, stop);
        }
    }

    private static async Task<bool> IsReadyAsync(ApiServerAddress server, CancellationToken stop)
    {
        // Create a new gRPC channel for each attempt. A reused channel would wait a second or more before it
        // reconnects.
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var channel = GrpcChannel.ForAddress(server.Url, new GrpcChannelOptions { HttpHandler = handler });
        try
        {
            var health = await new Health.HealthClient(channel).CheckAsync(
                new HealthCheckRequest(),
                deadline: DateTime.UtcNow + RequestTimeout,
                cancellationToken: stop
            );
            return health.Status == HealthCheckResponse.Types.ServingStatus.Serving;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
