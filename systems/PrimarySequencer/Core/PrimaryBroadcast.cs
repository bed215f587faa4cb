using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>
/// The four steps of the primary-based total order broadcast, from Rushikesh Pharate, "Distributed Sequencer" (Indiana
/// University, 2023). Every server runs this class. <see cref="Failover"/> decides which server is the primary.
/// </summary>
internal sealed class PrimaryBroadcast(
    IdServerNodeSettings settings,
    Replica replica,
    PeerTable peers,
    PendingRequestTable pendingRequests
)
{
    private readonly RoundRobinRequestQueue _queue = new();

    /// <summary>The broadcast in progress. There is at most one, which corresponds to the document's lock.</summary>
    public PendingBroadcast? Pending { get; private set; }

    // Step 1: a client asks any server for an ID.

    public void OnClientRequest(Address client, Instant now, Effects<Message> effects)
    {
        if (pendingRequests.AddOrReject(client, now, effects) is { } request)
        {
            ForwardRequest(request, now, effects);
        }
    }

    // Step 2: that server forwards the request to the primary, while the client waits.

    public void ForwardRequest(PendingRequestTable.PendingRequest request, Instant now, Effects<Message> effects)
    {
        if (replica.Role == Role.Primary)
        {
            InsertIntoQueue(settings.ServerNumber, request.Id, now, effects);
        }
        else if (replica.Role == Role.Backup)
        {
            request.ForwardedOrMulticastAt = now;
            effects.Send(Address.ForNode(replica.PrimaryNumber), new InsertIntoQueueMessage(replica.View, request.Id));
        }
    }

    // Step 3: the primary queues the requests. For one batch at a time, it increments its ID and broadcasts the result.
    // It updates the requesting server last, so the other live servers have an ID before a client gets it.
    //
    // Failover needs one rule that the document lacks: a quorum must store an ID before a client gets it. If the other
    // servers are too few for a quorum, TryCommit takes an extra round trip to the requesting server.

    public void InsertIntoQueue(int requester, long requestId, Instant now, Effects<Message> effects)
    {
        var isInBroadcast = Pending is not null && Pending.Contains(requester, requestId);
        if (!isInBroadcast && _queue.TryEnqueue(requester, requestId))
        {
            // "an message" matches the original program's output.
            effects.Print($"Primary server received an message from server {requester}");
            RunBroadcasts(now, effects);
        }
    }

    /// <summary>Works through the queue until it is empty or a broadcast has to wait for acknowledgments.</summary>
    public void RunBroadcasts(Instant now, Effects<Message> effects)
    {
        while (replica.Role == Role.Primary)
        {
            if (Pending is not null && !TryCommit(Pending, effects))
            {
                return;
            }

            Pending = null;
            if (_queue.IsEmpty)
            {
                return;
            }

            var (requester, requestIds) = _queue.DequeueBatch();
            StartBroadcast(requester, requestIds, now, effects);
        }
    }

    public void StartBroadcast(int requester, IReadOnlyList<long> requestIds, Instant now, Effects<Message> effects)
    {
        var lastId = replica.LastIssuedId + requestIds.Count;
        var update = new UpdateIdMessage(replica.View, lastId, requester, requestIds, IsCommitted: false);
        replica.ApplyUpdate(update, effects);
        Pending = new PendingBroadcast(update, now);
        Pending.MarkStoredBy(settings.ServerNumber);
        foreach (var backup in peers.LiveServers.Where(backup => backup != requester))
        {
            Pending.AwaitedBackups.Add(backup);
            effects.Send(Address.ForNode(backup), update);
        }
    }

    public void OnUpdateAck(int backup, UpdateAck ack, Instant now, Effects<Message> effects)
    {
        if (Pending is not null && ack.AcknowledgedId == Pending.Update.LastAssignedId)
        {
            Pending.MarkStoredBy(backup);
            RunBroadcasts(now, effects);
        }
    }

    private bool TryCommit(PendingBroadcast broadcast, Effects<Message> effects)
    {
        if (broadcast.AwaitedBackups.Count > 0)
        {
            return false;
        }

        var requester = broadcast.Update.RequestingServerNumber;
        if (broadcast.StoredCopyCount < settings.QuorumSize)
        {
            // The quorum needs the requesting server, so send it the update now. That server must not answer its client
            // until the primary confirms the commit. It cannot assume that the primary still has the update, because
            // the primary may have lost its disk.
            if (requester != settings.ServerNumber && !broadcast.WasSentToRequester)
            {
                broadcast.WasSentToRequester = true;
                effects.Send(Address.ForNode(requester), broadcast.Update);
            }

            return false;
        }

        replica.MarkReady(effects);
        if (requester == settings.ServerNumber)
        {
            RespondToClients(broadcast.Update, effects);
        }
        else
        {
            effects.Send(Address.ForNode(requester), broadcast.Update with { IsCommitted = true });
        }

        return true;
    }

    // Step 4: each server stores the new ID. The requesting server gets the committed update, and answers its clients.

    public void OnUpdateId(UpdateIdMessage update, Effects<Message> effects)
    {
        replica.ApplyUpdate(update, effects);
        replica.MarkReady(effects);
        if (update.IsCommitted)
        {
            RespondToClients(update, effects);
        }
        else
        {
            var ack = new UpdateAck(replica.View, update.LastAssignedId, replica.LastIssuedId);
            effects.Send(Address.ForNode(replica.PrimaryNumber), ack);
        }
    }

    private void RespondToClients(UpdateIdMessage update, Effects<Message> effects)
    {
        foreach (var (index, requestId) in update.RequestIds.Index())
        {
            pendingRequests.Respond(requestId, new IdIssuedResponse(update.FirstIssuedId + index), effects);
        }
    }

    /// <summary>Drops the work of a former primary. The servers forward their requests to the next one.</summary>
    public void Abandon()
    {
        _queue.Clear();
        Pending = null;
    }
}
