using Ordo.Primitives;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>An update that the primary is broadcasting, and the acknowledgments that it has received so far.</summary>
internal sealed class PendingBroadcast(UpdateIdMessage update, Instant startedAt)
{
    private readonly HashSet<int> _serversThatStoredUpdate = [];

    public UpdateIdMessage Update => update;

    public Instant StartedAt => startedAt;

    /// <summary>How many servers have stored the update, including the primary.</summary>
    public int StoredCopyCount => _serversThatStoredUpdate.Count;

    /// <summary>
    /// The live backups whose acknowledgments are still missing. The primary waits for them before it updates the
    /// server that forwarded the requests.
    /// </summary>
    public HashSet<int> AwaitedBackups { get; } = [];

    /// <summary>Whether the primary has asked the requesting server to store the uncommitted update.</summary>
    public bool WasSentToRequester { get; set; }

    public bool Contains(int requester, long requestId) =>
        update.RequestingServerNumber == requester && update.RequestIds.Contains(requestId);

    public void MarkStoredBy(int server)
    {
        _serversThatStoredUpdate.Add(server);
        AwaitedBackups.Remove(server);
    }
}
