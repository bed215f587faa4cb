using Ordo.Primitives;

namespace Ordo.Classics.Core.Primary;

/// <content>Supports clusters that include legacy servers, which run the original course project's code. A legacy
/// server has no failover, stores nothing, and always forwards requests to server 1. Only server 1 may therefore count
/// a legacy server in a quorum, and no other server takes over as primary once it has detected a legacy server. The
/// quorum of any other primary consists of Ordo servers, so quorums still overlap in an Ordo server.</content>
internal sealed partial class PrimaryBackupNode
{
    /// <summary>
    /// Server 1 is the first primary of a new cluster. Servers of the original course project always treat it as the
    /// primary.
    /// </summary>
    public const int InitialPrimaryNumber = 1;

    private readonly HashSet<int> _legacyServerNumbers = [];

    /// <summary>
    /// The number of requests that servers of the original project have forwarded. Their requests carry no request ID,
    /// so the primary uses this count as the request ID.
    /// </summary>
    private long _legacyRequestCount;

    /// <summary>
    /// The last ID received from a primary that runs the original course project's code. This server records the ID
    /// even if it ignored the update.
    /// </summary>
    private long _lastIdFromLegacyPrimary;

    /// <summary>
    /// Handles messages from and about servers that run the original course project's code. Returns true if the message
    /// needs no further handling.
    /// </summary>
    private bool TryHandleLegacyMessage(int sender, Message message, Instant now, Effects<Message> effects)
    {
        switch (message)
        {
            case LegacyServerDetected:
                OnLegacyServerDetected(sender, now, effects);
                return true;
            case LegacyInsertIntoQueueMessage:
                EnqueueRequestAndRunBroadcasts(sender, ++_legacyRequestCount, now, effects);
                return true;
            case LegacyUpdateIdMessage update when _role == Role.BackupOfLegacyPrimary:
                OnLegacyUpdateId(update, now, effects);
                return true;
            case UpdateAck when _legacyServerNumbers.Contains(sender):
                // The host creates this acknowledgment when an update_id call succeeds. Only server 1 may count it
                // toward a quorum, so the other servers drop it.
                return OwnServerNumber != InitialPrimaryNumber;
            case StatusRequest when _legacyServerNumbers.Remove(sender) && sender == InitialPrimaryNumber:
                // Only Ordo servers send status requests, so an Ordo server has replaced the legacy primary.
                StartPrimarySearch(now, effects);
                return false;
            default:
                return false;
        }
    }

    private void OnLegacyServerDetected(int server, Instant now, Effects<Message> effects)
    {
        _legacyServerNumbers.Add(server);
        if (server == InitialPrimaryNumber)
        {
            FollowLegacyPrimary(now, effects);
            return;
        }

        // A server of the original project does not understand status requests or Prepare messages. This server
        // therefore makes up the response, so that choosing a primary does not wait for it forever.
        var status = new StatusResponse(
            settings.Incarnation,
            HasStoredState: true,
            HasPrimary: false,
            View: 0,
            LastStoredId: 0
        );
        if (_role == Role.Candidate && OwnServerNumber == InitialPrimaryNumber)
        {
            OnPromise(server, new Promise(_viewNumber, LastStoredId: 0), now, effects);
        }
        else
        {
            OnStatusResponse(server, status, now, effects);
            RunBroadcasts(now, effects);
        }
    }

    /// <summary>
    /// Returns whether this server can rely on a peer to recover lost data. Server 1 must not
    /// rely on servers that run the original course project's code. They may have been the only other servers to
    /// receive an ID, and they cannot report their last ID.
    /// </summary>
    private bool CanRestoreStateFrom(int server) =>
        OwnServerNumber != InitialPrimaryNumber || !_legacyServerNumbers.Contains(server);

    private void FollowLegacyPrimary(Instant now, Effects<Message> effects)
    {
        if (_role != Role.BackupOfLegacyPrimary)
        {
            EnterRole(Role.BackupOfLegacyPrimary, now);
            PrintReadyMessageOnce(effects);
            ForwardRequests(_ => true, now, effects);
        }
    }

    /// <summary>
    /// Handles a new ID from a primary that runs the original project's code. The update names a server but no request,
    /// so the oldest waiting request of that server gets the ID.
    /// </summary>
    private void OnLegacyUpdateId(LegacyUpdateIdMessage update, Instant now, Effects<Message> effects)
    {
        var request = update.RequestingServerNumber == OwnServerNumber ? _pendingRequests.All.FirstOrDefault() : null;

        // Ignore an update that skips IDs, unless it directly follows the previous update. For example, ignore ID 90
        // after ID 5, but accept 91 if it comes next. Accepting a stray 90 would make this server reject the real IDs 6
        // to 90 as duplicates. The ignored update may have been real, so forward the waiting request again.
        var isUnconfirmedJump = update.Id > _lastIssuedId + 1 && update.Id != _lastIdFromLegacyPrimary + 1;
        _lastIdFromLegacyPrimary = update.Id;
        if (isUnconfirmedJump)
        {
            if (request is not null)
            {
                ForwardRequest(request, now, effects);
            }

            return;
        }

        // The original course project's primary counts from 0 again after a restart. If it repeats an ID, send the
        // client an error.
        Message response =
            update.Id > _lastIssuedId
                ? new IdIssuedResponse(update.Id)
                : new UnavailableResponse(
                    $"The primary issued ID {update.Id}, but server {OwnServerNumber} has already seen IDs up to "
                        + $"{_lastIssuedId}, and therefore rejected the ID as a duplicate. The primary may have "
                        + "restarted "
                        + $"and lost its counter. If duplicate IDs are acceptable, stop server {OwnServerNumber}, "
                        + "delete its data directory, and start that server again."
                );
        RaiseLastIssuedId(update.Id, effects);
        if (request is not null)
        {
            _pendingRequests.RemoveAndRespond(request.Id, response, effects);
        }
    }
}
