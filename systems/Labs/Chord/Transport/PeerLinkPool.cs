using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Labs.Chord.Transport;

/// <summary>Keeps one link per peer address and opens it on first use. Only the event loop may send.</summary>
/// <param name="onConnectionLost">Receives the address of an unreachable peer. It may be called on any thread.</param>
internal sealed class PeerLinkPool(string ringSettings, Action<string> onConnectionLost, Action<string> warn)
    : IAsyncDisposable
{
    /// <summary>
    /// The maximum number of open links, which is enough for a node's neighbors and finger table. When the pool is
    /// full, the least recently used link is closed.
    /// </summary>
    private const int MaxLinks = 512;

    /// <summary>
    /// The pool warns once about each peer that rejects this node's messages. After warning about this many peers, the
    /// pool prints no more warnings.
    /// </summary>
    private const int MaxWarnedAddresses = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, PeerLink> _links = [];
    private readonly HashSet<string> _warnedAddresses = [];
    private readonly HashSet<Task> _closeTasks = [];
    private long _lastLinkUseSequenceNumber;

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _links.Count;
            }
        }
    }

    public void Send(Envelope envelope)
    {
        if (GetOrCreateLink(envelope.To.Address) is not { } link)
        {
            onConnectionLost(envelope.To.Address);
        }
        else if (!link.TryEnqueue(RingMessageCodec.Encode(envelope)))
        {
            OnLinkFailed(link, new Status(StatusCode.Unavailable, "the send queue is full"));
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task[] closeTasks;
        lock (_lock)
        {
            foreach (var link in _links.Values)
            {
                _closeTasks.Add(link.DisposeAsync().AsTask());
            }

            _links.Clear();
            closeTasks = [.. _closeTasks];
        }

        await Task.WhenAll(closeTasks);
    }

    private PeerLink? GetOrCreateLink(string address)
    {
        lock (_lock)
        {
            if (!_links.TryGetValue(address, out var link))
            {
                if (!HostAndPort.TryParse(address, out var parsed))
                {
                    return null;
                }

                EvictIfFullLocked();
                _links.Add(address, link = new PeerLink(parsed, ringSettings, OnLinkFailed));
            }

            link.LastUseSequenceNumber = ++_lastLinkUseSequenceNumber;
            return link;
        }
    }

    private void EvictIfFullLocked()
    {
        if (_links.Count >= MaxLinks)
        {
            var oldest = _links.Values.MinBy(link => link.LastUseSequenceNumber)!;
            _links.Remove(oldest.PeerAddress);
            BeginCloseLocked(oldest.FlushAndCloseAsync);
        }
    }

    private void OnLinkFailed(PeerLink link, Status reason)
    {
        lock (_lock)
        {
            if (!_links.TryGetValue(link.PeerAddress, out var current) || current != link)
            {
                return;
            }

            _links.Remove(link.PeerAddress);
            BeginCloseLocked(() => link.DisposeAsync().AsTask());

            var isRejection =
                reason.StatusCode
                is StatusCode.FailedPrecondition
                    or StatusCode.InvalidArgument
                    or StatusCode.Unimplemented;
            if (isRejection && _warnedAddresses.Count < MaxWarnedAddresses && _warnedAddresses.Add(link.PeerAddress))
            {
                warn($"{link.PeerAddress} rejected this node's messages: {reason.Detail}");
            }
        }

        onConnectionLost(link.PeerAddress);
    }

    /// <summary>
    /// Closes a link in the background. Closing waits for the link's send task, and that task may be the caller of this
    /// method, so waiting here could deadlock.
    /// </summary>
    private void BeginCloseLocked(Func<Task> close)
    {
        _closeTasks.RemoveWhere(task => task.IsCompleted);
        _closeTasks.Add(Task.Run(close));
    }
}
