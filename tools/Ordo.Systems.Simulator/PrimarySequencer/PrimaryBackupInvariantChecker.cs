using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Simulator.Shared;

namespace Ordo.Systems.Simulator.PrimarySequencer;

/// <summary>
/// Checks the invariants of the primary-based sequencer by observing what each server stores, prints and sends.
/// </summary>
internal sealed class PrimaryBackupInvariantChecker(OrderingProtocol protocol, int serverCount)
{
    public const string UniqueIdsInvariant = "No ID is issued twice";
    public const string RealTimeOrderInvariant = "IDs follow real time";
    public const string TotalOrderInvariant = "All servers apply updates in the same order";
    public const string DurabilityInvariant = "No acknowledged ID is lost";
    public const string OnePrimaryPerViewInvariant = "At most one primary commits in a view";
    public const string ProgressInvariant = "Progress";

    private readonly HashSet<long> _idsReceivedByClients = [];
    private readonly Dictionary<int, PersistedServerState> _storedStates = [];

    /// <summary>The highest ID that each server has ever stored, even if it has lost its disk since.</summary>
    private readonly Dictionary<int, long> _highestStoredIdByServer = [];

    private readonly Dictionary<int, long> _lastAppliedIdByServer = [];
    private readonly Dictionary<long, string> _deliveredRequestById = [];
    private readonly Dictionary<int, int> _startCountByServer = [];
    private readonly Dictionary<long, (int Server, int Start)> _primaryByView = [];

    /// <summary>The highest ID that a client has received so far.</summary>
    public long HighestIdReceivedByClients { get; private set; }

    public void OnServerStarted(int server) =>
        _startCountByServer[server] = _startCountByServer.GetValueOrDefault(server) + 1;

    /// <summary>
    /// Allows a server to lose its disk only if every possible quorum would still include a server with data.
    /// </summary>
    public bool TryApproveDiskLoss(int server)
    {
        if (
            _storedStates.Keys.Count(other => other != server)
            < IdServerNodeSettings.GetMinSizeToOverlapEveryQuorum(serverCount)
        )
        {
            return false;
        }

        _storedStates.Remove(server);
        _lastAppliedIdByServer.Remove(server);
        return true;
    }

    public void OnStep(int server, Effects<Message> effects)
    {
        if (PersistedServerState.DecodeLatest(effects.RecordsToPersist) is { } state)
        {
            _storedStates[server] = state;
            _highestStoredIdByServer[server] = Math.Max(
                _highestStoredIdByServer.GetValueOrDefault(server),
                state.LastIssuedId
            );
        }

        CheckApplyOrder(server, effects.ConsoleLines);
        foreach (var (_, message) in effects.OutgoingMessages)
        {
            if (message is IdIssuedResponse issued)
            {
                CheckIdIsDurable(issued.Id);
            }
            else if (message is UpdateIdMessage { IsCommitted: true } update)
            {
                CheckOnePrimaryPerView(server, update.View);
            }
        }

        // A primary sends no commit message for the requests of its own clients, so its response to a client counts as
        // the commit. Backups respond to clients too, but their responses are not commits. Check a server only if it is
        // the primary in the view (like a Raft term) that it has stored.
        var respondsToClient = effects.OutgoingMessages.Any(sent => sent.Message is IdIssuedResponse);
        if (protocol == OrderingProtocol.Primary && respondsToClient && _storedStates.TryGetValue(server, out var disk))
        {
            if ((disk.View - 1) % serverCount == server - 1)
            {
                CheckOnePrimaryPerView(server, disk.View);
            }
        }
    }

    public void OnClientReceivedId(long id, long highestIdBeforeRequest)
    {
        CheckInvariant(_idsReceivedByClients.Add(id), UniqueIdsInvariant, $"Two clients received ID {id}.");
        CheckInvariant(
            id > highestIdBeforeRequest,
            RealTimeOrderInvariant,
            $"A request got ID {id}, although it was sent after a client had received ID {highestIdBeforeRequest}."
        );
        HighestIdReceivedByClients = Math.Max(HighestIdReceivedByClients, id);
    }

    public void CheckProgress(int responseCount, int expectedCount) =>
        CheckInvariant(
            responseCount == expectedCount,
            ProgressInvariant,
            $"After the faults, only {responseCount} of {expectedCount} requests got IDs."
        );

    public void CheckFinalStoredIds()
    {
        var values = Enumerable
            .Range(1, serverCount)
            .Select(server => _storedStates.GetValueOrDefault(server)?.LastIssuedId ?? 0);
        var text = string.Join(", ", values);
        CheckInvariant(
            values.Min() >= HighestIdReceivedByClients,
            DurabilityInvariant,
            $"ID {HighestIdReceivedByClients} was issued, but the servers end with {text}."
        );
        CheckInvariant(
            values.Min() == values.Max(),
            TotalOrderInvariant,
            $"The servers end with the different values {text}."
        );
    }

    private static void CheckInvariant(bool condition, string invariant, string details)
    {
        if (!condition)
        {
            throw new InvariantViolationException(invariant, details);
        }
    }

    /// <summary>
    /// Checks that a server applies IDs in ascending order. It may skip IDs. With the multicast protocol, each server
    /// assigns the IDs itself, so this also checks that all servers assign an ID to the same request.
    /// </summary>
    private void CheckApplyOrder(int server, IReadOnlyList<string> lines)
    {
        string? request = null;
        foreach (var parts in lines.Select(line => line.Split(' ')))
        {
            if (parts is ["Server", _, "delivered", .. var description])
            {
                request = string.Join(' ', description);
            }
            else if (parts is ["Updated", "id", "from", _, "to", var number, ..])
            {
                var id = long.Parse(number);
                var previous = _lastAppliedIdByServer.GetValueOrDefault(server);
                CheckInvariant(
                    id > previous,
                    TotalOrderInvariant,
                    $"Server {server} applied ID {id} after ID {previous}."
                );
                _lastAppliedIdByServer[server] = id;
                if (request is not null && !_deliveredRequestById.TryAdd(id, request))
                {
                    var other = _deliveredRequestById[id];
                    CheckInvariant(
                        other == request,
                        TotalOrderInvariant,
                        $"ID {id} was given to both {other} and {request}."
                    );
                }

                request = null;
            }
        }
    }

    private void CheckIdIsDurable(long id)
    {
        var copies = _highestStoredIdByServer.Values.Count(stored => stored >= id);
        var required =
            protocol == OrderingProtocol.Primary ? IdServerNodeSettings.GetQuorumSize(serverCount) : serverCount;
        CheckInvariant(
            copies >= required,
            DurabilityInvariant,
            $"ID {id} was issued when {copies} of {serverCount} servers had stored it."
        );
    }

    private void CheckOnePrimaryPerView(int server, long view)
    {
        var primary = (Server: server, Start: _startCountByServer[server]);
        _primaryByView.TryAdd(view, primary);
        CheckInvariant(
            _primaryByView[view] == primary,
            OnePrimaryPerViewInvariant,
            $"The processes (server, start) {_primaryByView[view]} and {primary} both committed in view {view}."
        );
    }
}
