using Grpc.Core;
using Grpc.Health.V1;
using Ordo.Server.Operations;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace Ordo.Server.Grpc;

/// <summary>
/// Implements <c>grpc.health.v1.Health</c> with the readiness probe of <c>/health/ready</c>. The probe runs only while
/// a client checks or watches.
/// </summary>
internal sealed class HealthService(OperationHost host) : Health.HealthBase
{
    private static readonly string[] KnownServiceNames =
    [
        "",
        .. Operation.Services.Select(service => service.FullName),
    ];

    public override async Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        await GetStatusAsync(request.Service) switch
        {
            ServingStatus.ServiceUnknown => throw new RpcException(
                new Status(
                    StatusCode.NotFound,
                    $"There is no gRPC service named {ClientInputText.QuoteAndTruncate(request.Service)} on "
                        + "this member."
                )
            ),
            var status => new HealthCheckResponse { Status = status },
        };

    /// <summary>Sends the status and each change of it, until the client cancels or the member stops.</summary>
    public override async Task Watch(
        HealthCheckRequest request,
        IServerStreamWriter<HealthCheckResponse> responseStream,
        ServerCallContext context
    )
    {
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken,
            host.Stopping
        );
        var lastSentStatus = ServingStatus.Unknown;
        while (!linkedSource.IsCancellationRequested)
        {
            var status = await GetStatusAsync(request.Service);
            if (status != lastSentStatus)
            {
                await responseStream.WriteAsync(
                    new HealthCheckResponse { Status = lastSentStatus = status },
                    context.CancellationToken
                );
            }

            await Task.Delay(host.Member.ElectionTimeoutMax, host.Member.Clock, linkedSource.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<ServingStatus> GetStatusAsync(string service) =>
        !KnownServiceNames.Contains(service) ? ServingStatus.ServiceUnknown
        : await host.Member.GetNotReadyReasonAsync() is null ? ServingStatus.Serving
        : ServingStatus.NotServing;
}
