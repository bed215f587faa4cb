using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Sequencer.Core;

/// <summary>The sequencer's view of one server. It detects failures, and resends what the server has missed.</summary>
/// <remarks>
/// At the start and after every failure, the sequencer asks the server for its position and continues from there. This
/// one rule covers lost messages, restarts of either side, new servers and servers that have lost their data.
/// </remarks>
/// <param name="port">The server's port, which is also its node number.</param>
internal sealed class ServerProgress(int port)
{
    /// <summary>The maximum number of unacknowledged IDs, and therefore of IDs in one broadcast.</summary>
    public const int MaxInFlightIds = 4096;

    /// <summary>How long a server may make no progress before it counts as failed.</summary>
    public static readonly TimeSpan AcknowledgmentTimeout = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(200);

    private long _lastSentId;
    private bool _isPositionKnown;

    public long LastAcknowledgedId { get; private set; }

    /// <summary>Whether the server has reported a position since the sequencer started.</summary>
    public bool HasReported { get; private set; }

    /// <summary>Whether the sequencer waits for this server's acknowledgment before it responds to a client.</summary>
    public bool IsLive { get; private set; } = true;

    public Instant NextTickAt { get; private set; } = Instant.DistantFuture;

    public void QueryPosition(Instant now, Effects<SequencerMessage> effects)
    {
        NextTickAt = now + AcknowledgmentTimeout;
        effects.Send(Address.ForNode(port), SequencerMessage.Query);
    }

    /// <summary>Sends the next IDs in one message, without waiting for the acknowledgment of earlier ones.</summary>
    public void SendPendingIds(long lastIssuedId, Instant now, Effects<SequencerMessage> effects)
    {
        var lastId = Math.Min(lastIssuedId, LastAcknowledgedId + MaxInFlightIds);
        if (_isPositionKnown && lastId > _lastSentId)
        {
            effects.Print($"Broadcasting to server {port}");
            effects.Send(Address.ForNode(port), SequencerMessage.Broadcast(_lastSentId + 1, lastId));
            _lastSentId = lastId;
            NextTickAt = Instant.Min(NextTickAt, now + AcknowledgmentTimeout);
        }
    }

    public void OnAcknowledgment(long id, long lastIssuedId, Instant now, Effects<SequencerMessage> effects)
    {
        if (id > LastAcknowledgedId)
        {
            effects.Print($"{port} Server is sending the id b'{id}'");
        }
        else if (_isPositionKnown)
        {
            return;
        }

        _lastSentId = _isPositionKnown ? Math.Max(_lastSentId, id) : id;
        _isPositionKnown = true;
        HasReported = true;
        LastAcknowledgedId = id;
        NextTickAt = _lastSentId > id ? now + AcknowledgmentTimeout : Instant.DistantFuture;

        // Clients do not wait for a server that needs more than one round trip to catch up.
        SetLive(lastIssuedId - id <= MaxInFlightIds, effects);
        SendPendingIds(lastIssuedId, now, effects);
    }

    public void OnDisconnected(Instant now, Effects<SequencerMessage> effects)
    {
        MarkFailed(effects);
        NextTickAt = now + ReconnectDelay;
    }

    public void Tick(Instant now, Effects<SequencerMessage> effects)
    {
        if (NextTickAt <= now)
        {
            MarkFailed(effects);
            QueryPosition(now, effects);
        }
    }

    private void MarkFailed(Effects<SequencerMessage> effects)
    {
        _isPositionKnown = false;
        SetLive(false, effects);
    }

    private void SetLive(bool isLive, Effects<SequencerMessage> effects)
    {
        if (isLive != IsLive)
        {
            IsLive = isLive;
            effects.Print(
                isLive
                    ? $"Server {port} is live again."
                    : $"Server {port} is not live until it responds and catches up."
            );
        }
    }
}
