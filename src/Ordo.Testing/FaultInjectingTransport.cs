using System.Net;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Ordo.Client;
using Ordo.Client.Connections;
using Ordo.Client.Declarations;
using Ordo.Server.Embedded;

namespace Ordo.Testing;

/// <summary>Decorates a transport with the <see cref="OrdoFaults"/> of a test.</summary>
internal sealed class FaultInjectingTransport(IClientTransport inner, OrdoFaults faults) : IClientTransport
{
    private readonly FaultAssignments _assignments = new(faults);

    public bool SupportsFailover => inner.SupportsFailover;

    public string? ShutdownReason => inner.ShutdownReason;

    /// <summary>Creates the production client on a transport that injects faults.</summary>
    /// <remarks>
    /// The client retries an error only once, so a call with a fault does not wait for its timeout. The client's
    /// replicas save a checkpoint after the first command, so that even a short test detects a state that cannot be
    /// serialized. A replica with such a state stops. Requests are not merged, so one fault affects exactly one call.
    /// </remarks>
    public static OrdoClient CreateClient(
        InProcessTransport transport,
        OrdoFaults faults,
        TimeSpan timeout,
        DeclarationService? declarations = null
    )
    {
        var settings = InProcessTransport.CreateClientSettings(timeout, ClientClock.Default);
        settings = settings with { RetryPolicy = settings.RetryPolicy with { MaxRetries = 1 }, MergeRequests = false };
        return new OrdoClient(settings, new FaultInjectingTransport(transport, faults))
        {
            Replicas = { IsUnderTest = true },
            Declarations = declarations,
        };
    }

    public ITransportConnection Connect(Uri address, IPEndPoint? endPoint = null) =>
        new Connection(inner.Connect(address, endPoint), new FaultInterceptor(_assignments));

    private sealed class Connection(ITransportConnection inner, Interceptor interceptor) : ITransportConnection
    {
        public CallInvoker Invoker { get; } = inner.Invoker.Intercept(interceptor);

        public SendTrackingHandler.SendTracker? TrackNextCall() => inner.TrackNextCall();

        public void Dispose() => inner.Dispose();
    }
}
