using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;

namespace Ordo.Server.Runtime;

/// <summary>
/// Owns the peer connections of a member. It routes handshakes to <see cref="LifecycleMachine"/>, forwarded
/// membership requests to <see cref="MembershipRequests"/>, and all other messages to the event loop.
/// </summary>
internal sealed partial class PeerHost : IPeerHost, IAsyncDisposable
{
    private readonly LifecycleDriver _lifecycleDriver;
    private readonly OrdoMemberOptions _options;
    private readonly ILogger _log;
    private readonly PeerConnectionHandler _inboundConnections;
    private readonly PeerRejectionTracker _rejections;

    public PeerHost(LifecycleDriver lifecycleDriver, RuntimeContext services, ILoggerFactory loggerFactory)
    {
        _lifecycleDriver = lifecycleDriver;
        _options = services.Options;
        _log = services.Logger;
        _inboundConnections = new PeerConnectionHandler(
            this,
            loggerFactory.CreateLogger<PeerConnectionHandler>(),
            services.Clock
        );
        _rejections = new PeerRejectionTracker(services.Clock);
        Metrics = services.Metrics;
        Links = new PeerLinks(new MemberId(_options.MemberId), _options.Members, (peer, endpoints) =>
            new PeerLink(peer, endpoints, this, _log, services.Clock)
        );
    }

    /// <summary>The outbound connections.</summary>
    public PeerLinks Links { get; }

    public MemberMetrics Metrics { get; }

    /// <summary>Handles the messages about membership requests. It is set before the member starts.</summary>
    public MembershipRequests Membership { get; set; } = null!;

    /// <summary>Why this member currently rejects a peer's handshake, or null if it rejects no peer.</summary>
    public string? RejectionReason => _rejections.CurrentReason;

    public bool HasJoined => Lifecycle.Status.DirectoryState == DirectoryState.Joined;

    public MemberCertificates? Certificates => _options.PeerCertificates;

    /// <remarks>
    /// The value comes from the cluster configuration. Without one, TLS is required if this member has certificates.
    /// An unauthenticated peer can then neither participate in an initialization nor prevent one.
    /// </remarks>
    public bool RequiresTls => Lifecycle.Status.Identity.Configuration?.RequiresPeerTls ?? _options.SupportsPeerTls;

    private LifecycleMachine Lifecycle => _lifecycleDriver.Lifecycle;

    public Task ServeAsync(ConnectionContext connection) => _inboundConnections.OnConnectedAsync(connection);

    /// <summary>Carries out <see cref="LifecycleEffect.ConnectToPeers"/>, under LifecycleDriver's lock.</summary>
    public void ConnectTo(ClusterConfiguration? configuration)
    {
        Links.ApplyConfiguration(configuration);
        if (configuration is not null)
        {
            var joined = configuration.Members.Where(entry => !entry.IsWaitingToJoin).Select(entry => entry.Id);
            _inboundConnections.RestrictConnectionsToMembers([.. joined], configuration.RequiresPeerTls);
        }
    }

    /// <summary>Carries out <see cref="LifecycleEffect.ReconnectToPeers"/>, under LifecycleDriver's lock.</summary>
    public void Reconnect(bool closesInboundConnections)
    {
        if (closesInboundConnections)
        {
            _inboundConnections.RestrictConnectionsToMembers([], requiresTls: false);
        }

        Links.ReconnectAll();
    }

    public Handshake CreateOutgoingHandshake(MemberId peer)
    {
        Handshake? handshake = null;
        _lifecycleDriver.Update(_ => handshake = Lifecycle.CreateHandshake(peer));
        return handshake!;
    }

    /// <remarks>
    /// A restored copy of the cluster may have the same member numbers, addresses and certificates. Only an outbound
    /// connection shows who really has an address, so joining relies on outbound connections where it can.
    /// </remarks>
    public HandshakeRejection? FilterInboundHandshake(Handshake handshake)
    {
        var identity = Lifecycle.Status.Identity;
        var deferred = new HandshakeRejection("This member must reach the peer first.", IsTransient: true);
        return (identity.Configuration, handshake.SenderConfiguration) switch
        {
            ({ } own, { } other) when own.ClusterId != other.ClusterId => new HandshakeRejection(
                $"The peer belongs to cluster {other.ClusterId}, but this member belongs to cluster {own.ClusterId}."
            ),
            (not null, null) when Links.Find(handshake.From.Value)?.HasAddress(handshake.PeerAddress) is true =>
                deferred,
            (null, { } offered)
                when _options.Members.Count > 1
                    && offered.FindByDirectoryId(identity.DirectoryId) is not null
                    && offered.ClusterId != identity.AcceptedProposal?.ClusterId => deferred,
            _ => null,
        };
    }

    public string? HandleHandshake(Handshake handshake)
    {
        HandshakeResult result = default;
        _lifecycleDriver.Update(now =>
        {
            result = Lifecycle.HandleHandshake(handshake, now);
            var hasNewAddress = result.Rejection is null && Links.RecordReceivedHandshake(handshake);
            if (hasNewAddress)
            {
                ConnectTo(Lifecycle.Status.Identity.Configuration);
            }
        });

        if (!result.IsStopping && _rejections.RecordHandshakeResult(handshake.From, result.Rejection))
        {
            LogPeerRejected(handshake.From.Value, result.Rejection!.Reason, _options.MemberId, _options.DataDirectory);
        }

        return result.Rejection?.Reason;
    }

    public void OnOutboundConnectionOpened(MemberId peer) => _lifecycleDriver.Inbox?.Post(new PeerConnectedInput(peer));

    public void OnInboundConnectionClosed(MemberId peer) =>
        _lifecycleDriver.Inbox?.Post(new PeerDisconnectedInput(peer));

    public ValueTask HandleMessageAsync(MemberId from, PeerMessage message) =>
        Membership.TryHandle(from, message)
            ? ValueTask.CompletedTask
            : _lifecycleDriver.Inbox?.PostAsync(new PeerMessageInput(from, message)) ?? ValueTask.CompletedTask;

    public Task<SnapshotReply> HandleSnapshotRequestAsync(SnapshotRequest request)
    {
        var reply = new TaskCompletionSource<SnapshotReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _lifecycleDriver.Inbox?.Post(new SnapshotRequestInput(request, reply.SetResult));
        return reply.Task;
    }

    public ValueTask DisposeAsync() => Links.DisposeAsync();

    [LoggerMessage(
        EventId = 15,
        Level = LogLevel.Warning,
        Message = "Rejected member {Peer}: {Reason} The local member is member {Member}, and its data directory "
            + "is {Directory}."
    )]
    private partial void LogPeerRejected(int peer, string reason, int member, string directory);
}
