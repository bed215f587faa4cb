using System.Net;
using Grpc.Core;
using Ordo.Client;
using Ordo.Client.Connections;
using Ordo.Server.Runtime;

namespace Ordo.Server.Embedded;

/// <summary>Connects an <see cref="OrdoClient"/> to the member in the same process, and to no other member.</summary>
/// <remarks>
/// The transport exists before its member starts and after it stops. While no member is attached, connecting fails as
/// it does at a closed port, and the client retries.
/// </remarks>
internal sealed class InProcessTransport : IClientTransport
{
    private static readonly Uri Address = new("ordo://in-process");

    /// <summary>The longest delay between a client's attempts to connect while the member is starting.</summary>
    private static readonly TimeSpan MaxConnectBackoff = TimeSpan.FromMilliseconds(250);

    private volatile Attachment? _attachment;
    private volatile bool _isSwitchedOff;
    private string? _shutdownReason;

    public bool SupportsFailover => false;

    public string? ShutdownReason => Volatile.Read(ref _shutdownReason);

    /// <summary>Setting this breaks all connections, and refuses new ones until it is cleared.</summary>
    public bool IsSwitchedOff
    {
        get => _isSwitchedOff;
        set
        {
            _isSwitchedOff = value;
            if (value && _attachment is { } attachment)
            {
                _attachment = attachment with { Detached = new() };
                attachment.Detached.Cancel();
            }
        }
    }

    /// <summary>Returns the settings for a client of this transport.</summary>
    /// <remarks>
    /// The member replies to each attempt within a fifth of the call timeout, and the client starts no retry in the
    /// last quarter of that timeout. The last attempt therefore gets its reply before the call times out. As a result,
    /// a call that never found a leader fails as unavailable, and not with an unknown outcome.
    /// </remarks>
    public static ClientSettings CreateClientSettings(TimeSpan callTimeout, TimeProvider clock) =>
        new(
            [Address],
            ClusterId: null,
            callTimeout,
            ConnectTimeout: callTimeout,
            StallTimeout: callTimeout,
            MaxConnectBackoff,
            ClientClock.ForMember(clock),
            Random.Shared
        )
        {
            RetryPolicy = new RetryPolicy(Random.Shared) { MinTimeForAttempt = callTimeout / 4 },
        };

    /// <summary>Directs new connections to a member that has started.</summary>
    /// <param name="callTimeout">The timeout that was passed to <see cref="CreateClientSettings"/>.</param>
    public void Attach(MemberHost member, TimeSpan callTimeout) =>
        _attachment = new Attachment(member, AttemptTimeout: callTimeout / 5, Stopping: new(), Detached: new());

    /// <summary>Breaks all connections as a crash would. Another member can be attached afterward.</summary>
    public void Detach() => Interlocked.Exchange(ref _attachment, null)?.Detached.Cancel();

    /// <summary>
    /// Makes the client fail its calls instead of retrying them. Only the first shutdown reason appears in the errors.
    /// </summary>
    /// <remarks>An open connection keeps working, so that the client can still close its session.</remarks>
    public void BeginShutdown(string reason) => Interlocked.CompareExchange(ref _shutdownReason, reason, null);

    /// <summary>
    /// Ends all streams. Each stream first sends the replies to the requests that it has already accepted.
    /// </summary>
    public void EndStreams() => _attachment?.Stopping.Cancel();

    public ITransportConnection Connect(Uri address, IPEndPoint? endPoint = null) =>
        _attachment is { } attachment && !_isSwitchedOff
            ? new Connection(attachment)
            : throw new MemberCallException(
                StatusCode.Unavailable,
                _isSwitchedOff
                    ? "The test has made the member unavailable."
                    : "The member in this process has not started. Start the host first."
            );

    /// <remarks>The token sources have no timers or wait handles, so they need no disposal.</remarks>
    private sealed record Attachment(
        MemberHost Member,
        TimeSpan AttemptTimeout,
        CancellationTokenSource Stopping,
        CancellationTokenSource Detached
    );

    private sealed class Connection : ITransportConnection
    {
#pragma warning disable CA2213 // _closed holds no resources, and a second call to Dispose still needs to use it.
        private readonly CancellationTokenSource _closed = new();
#pragma warning restore CA2213
        private readonly CancellationTokenRegistration _closeWhenDetached;

        public Connection(Attachment attachment)
        {
            Invoker = new InProcessCallInvoker(
                attachment.Member,
                attachment.AttemptTimeout,
                attachment.Stopping.Token,
                _closed.Token
            );
            _closeWhenDetached = attachment.Detached.Token.Register(_closed.Cancel);
        }

        public CallInvoker Invoker { get; }

        public SendTrackingHandler.SendTracker? TrackNextCall() => null;

        public void Dispose()
        {
            _closeWhenDetached.Unregister();
            _closed.Cancel();
        }
    }
}
