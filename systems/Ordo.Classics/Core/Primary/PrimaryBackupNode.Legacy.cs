using Ordo.Primitives;

namespace Ordo.Classics.Core.Primary;

/// <content>
/// Mixed clusters. A legacy server has only the published methods: it knows no views, stores nothing, and always
/// forwards to server 1. Only server 1 may therefore count it in a quorum, and no other server that knows of it takes
/// over. The quorum of any other primary consists of Ordo servers, so quorums still overlap in an Ordo server.
/// </content>
internal sealed partial class PrimaryBackupNode
{
    /// <summary>The primary of a new cluster, and the only one that legacy servers know.</summary>
    public const int InitialPrimaryNumber = 1;

    private readonly HashSet<int> _legacyServerNumbers = [];

    /// <summary>The published request has no ID, so the primary numbers these requests itself.</summary>
    private long _legacyRequestCount;

    /// <summary>The ID in the latest update of a legacy primary, whether or not it was applied.</summary>
    private long _lastIdFromLegacyPrimary;

    /// <summary>Tracks the legacy servers. It returns true if the message needs no further handling.</summary>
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
                // The host reports each successful update_id as an acknowledgment.
                return OwnServerNumber != InitialPrimaryNumber;
            case StatusRequest when _legacyServerNumbers.Remove(sender) && sender == InitialPrimaryNumber:
                // An Ordo server, which always starts with a probe, has replaced the legacy primary.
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

        // A legacy server cannot respond to a probe or promise a view. This takes the place of its response.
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

    /// <summary>Server 1 may have committed IDs with legacy servers alone, which cannot report their values.</summary>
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

    /// <summary>The update does not say which request it is for, so the oldest one gets the ID.</summary>
    private void OnLegacyUpdateId(LegacyUpdateIdMessage update, Instant now, Effects<Message> effects)
    {
        var request = update.RequestingServerNumber == OwnServerNumber ? _pendingRequests.All.FirstOrDefault() : null;

        // A legacy primary counts in steps of one and never skips ahead to a backup's value. After one stray update
        // with a high ID, all real IDs would look like repeats. A jump therefore counts only once the next update
        // continues from it. If the jump was real, the request that it was for needs another ID.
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

        // A legacy primary starts from 0 again when it restarts. This server does not pass the repeated IDs on.
        Message response =
            update.Id > _lastIssuedId
                ? new IdIssuedResponse(update.Id)
                : new UnavailableResponse(
                    $"The primary issued ID {update.Id}, but server {OwnServerNumber} has already seen ID "
                        + $"{_lastIssuedId}. "
                        + "To accept repeated IDs, delete the data directory of this server."
                );
        RaiseLastIssuedId(update.Id, effects);
        if (request is not null)
        {
            _pendingRequests.RemoveAndRespond(request.Id, response, effects);
        }
    }
}
