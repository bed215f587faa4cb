using Ordo.Cli.Api;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Asks members whether they are ready.</summary>
internal static class MemberReadiness
{
    private static readonly ApiRequest ReadinessRequest = new("GET", "/health/ready");
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    public static async Task WaitUntilReadyAsync(ClusterFileMember member, CancellationToken stop)
    {
        var server = new ApiServerAddress(member.Address, member.ApiPort);
        while (
            await Task.Run(() => HttpExchange.Send(server, ReadinessRequest, RequestTimeout), stop).WaitAsync(stop)
                is not { Response.IsSuccess: true }
        )
        {
            await Task.Delay(PollInterval, stop);
        }
    }
}
