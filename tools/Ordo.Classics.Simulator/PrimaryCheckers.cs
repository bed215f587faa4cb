using Ordo.Classics.Core;
using Ordo.Classics.Core.Primary;

namespace Ordo.Classics.Simulator;

/// <summary>The invariants of the primary-based sequencer, checked on its disks, lines and messages.</summary>
internal sealed class PrimaryCheckers(Protocol protocol, int servers)
{
    public const string UniqueIds = "No ID is issued twice";
    public const string RealTimeOrder = "IDs follow real time";
    public const string SameOrder = "All servers apply updates in the same order";
    public const string Durability = "No acknowledged ID is lost";
    public const string OnePrimaryPerView = "At most one primary commits in a view";
    public const string NumbersRemain = "Views, epochs, IDs and clocks are not exhausted";
    public const string Progress = "Progress";

    private readonly HashSet<long> _ids = [];
    private readonly Dictionary<int, ServerState> _disks = [];

    /// <summary>The highest ID that each server has ever stored, even if it has lost its disk since.</summary>
    private readonly Dictionary<int, long> _everStored = [];

    private readonly Dictionary<int, long> _lastApplied = [];
    private readonly Dictionary<long, string> _deliveredRequests = [];
    private readonly Dictionary<int, int> _starts = [];
    private readonly Dictionary<long, (int Server, int Start)> _primaries = [];

    /// <summary>The highest ID that a client has received so far.</summary>
    public long HighestId { get; private set; }

    /// <summary>The highest view or epoch that a server has stored so far.</summary>
    public long HighestView { get; private set; }

    public void OnStart(int server) => _starts[server] = _starts.GetValueOrDefault(server) + 1;

    /// <summary>Allows a disk to be lost if the remaining ones include a server of every quorum.</summary>
    public bool TryLoseDisk(int server)
    {
        if (_disks.Keys.Count(other => other != server) < NodeSettings.OverlapOf(servers))
        {
            return false;
        }

        _disks.Remove(server);
        _lastApplied.Remove(server);
        return true;
    }

    public void OnStep(int server, Effects<Message> effects)
    {
        if (ServerState.Decode(effects.Records) is { } state)
        {
            _disks[server] = state;
            HighestView = Math.Max(HighestView, state.View);
            _everStored[server] = Math.Max(_everStored.GetValueOrDefault(server), state.LastId);
        }

        CheckOrder(server, effects.Lines);
        foreach (var (_, message) in effects.Messages)
        {
            if (JumpLimiter.HighestNumberIn(message) >= JumpLimiter.MaxNumber)
            {
                throw new InvariantViolationException(NumbersRemain, $"Server {server} sent {message}.");
            }

            if (message is IdIssued issued)
            {
                CheckStored(issued.Id);
            }
            else if (message is UpdateId { IsCommitted: true } update)
            {
                CheckPrimary(server, update.View);
            }
        }

        // A primary commits the requests of its own clients without a message. A backup answers in the primary's view.
        var answersClient = effects.Messages.Any(sent => sent.Message is IdIssued);
        if (protocol == Protocol.Primary && answersClient && _disks.TryGetValue(server, out var disk))
        {
            if ((disk.View - 1) % servers == server - 1)
            {
                CheckPrimary(server, disk.View);
            }
        }
    }

    public void OnIdReceived(long id, long highestIdBeforeRequest)
    {
        Require(_ids.Add(id), UniqueIds, $"Two clients received ID {id}.");
        Require(
            id > highestIdBeforeRequest,
            RealTimeOrder,
            $"A request got ID {id}, although it was sent after a client had received ID {highestIdBeforeRequest}."
        );
        HighestId = Math.Max(HighestId, id);
    }

    public void CheckProgress(int answered, int expected) =>
        Require(answered == expected, Progress, $"After the faults, only {answered} of {expected} requests got IDs.");

    public void CheckFinalValues()
    {
        var values = Enumerable.Range(1, servers).Select(server => _disks.GetValueOrDefault(server)?.LastId ?? 0);
        var text = string.Join(", ", values);
        Require(values.Min() >= HighestId, Durability, $"ID {HighestId} was issued, but the servers end with {text}.");
        Require(values.Min() == values.Max(), SameOrder, $"The servers end with the different values {text}.");
    }

    private static void Require(bool condition, string invariant, string details)
    {
        if (!condition)
        {
            throw new InvariantViolationException(invariant, details);
        }
    }

    /// <summary>
    /// Every server applies updates in the order of their IDs, although it may miss some. Under multicast, each server
    /// numbers the requests itself, so all must also give the same ID to the same request.
    /// </summary>
    private void CheckOrder(int server, IReadOnlyList<string> lines)
    {
        string? request = null;
        foreach (var words in lines.Select(line => line.Split(' ')))
        {
            if (words is ["Server", _, "delivered", .. var description])
            {
                request = string.Join(' ', description);
            }
            else if (words is ["Updated", "id", "from", _, "to", var number, ..])
            {
                var id = long.Parse(number);
                var previous = _lastApplied.GetValueOrDefault(server);
                Require(id > previous, SameOrder, $"Server {server} applied ID {id} after ID {previous}.");
                _lastApplied[server] = id;
                if (request is not null && !_deliveredRequests.TryAdd(id, request))
                {
                    var other = _deliveredRequests[id];
                    Require(other == request, SameOrder, $"ID {id} was given to both {other} and {request}.");
                }

                request = null;
            }
        }
    }

    private void CheckStored(long id)
    {
        var copies = _everStored.Values.Count(stored => stored >= id);
        var required = protocol == Protocol.Primary ? NodeSettings.QuorumOf(servers) : servers;
        Require(
            copies >= required,
            Durability,
            $"ID {id} was issued when {copies} of {servers} servers had stored it."
        );
    }

    private void CheckPrimary(int server, long view)
    {
        var primary = (Server: server, Start: _starts[server]);
        _primaries.TryAdd(view, primary);
        Require(
            _primaries[view] == primary,
            OnePrimaryPerView,
            $"The processes (server, start) {_primaries[view]} and {primary} both committed in view {view}."
        );
    }
}
