using System.Text.Json;
using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>Assigns IDs to nodes, and changes the ring one step at a time.</summary>
/// <remarks>
/// <para>
/// Joins, leaves and failures all take the same two steps. The registry first proposes the next ring. The nodes stop
/// serving, copy keys to their future replicas and report that they are ready. Once all are ready, the registry commits
/// the ring, and the nodes serve again.
/// </para>
/// <para>
/// No node changes its stored keys before the commit, so a failure simply replaces the proposal. The registry needs no
/// queue either, because each heartbeat repeats a node's request to join or leave.
/// </para>
/// </remarks>
/// <param name="incarnation">See <see cref="ViewId.RegistryIncarnation"/>.</param>
/// <param name="failureTimeout">How long a node may be silent before it is removed.</param>
internal sealed class Registry(View initialView, long incarnation, TimeSpan failureTimeout) : INode<ChordMessage>
{
    public static readonly TimeSpan DefaultFailureTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A change that takes longer than this is reported.</summary>
    private static readonly TimeSpan MaxUnreportedChange = TimeSpan.FromSeconds(5);

    private readonly FailureDetector _failureDetector = new(failureTimeout);
    private readonly LastNodeTimer _lastNodeTimer = new();
    private readonly ProblemReporter _problem = new();
    private readonly HashSet<Member> _readyMembers = [];
    private View _view = initialView;
    private TimeSpan _ageOfView;
    private bool _hasWarnedOfForeignNode;

    public Instant NextTickAt { get; private set; }

    /// <summary>Returns the view that a registry has persisted, or null if there is none.</summary>
    /// <exception cref="FormatException">The records are those of another program.</exception>
    public static View? RestoreView(IReadOnlyList<byte[]> records)
    {
        try
        {
            return records is [.., var last] ? JsonSerializer.Deserialize<View>(last, ChordJson.Options) : null;
        }
        catch (JsonException error)
        {
            throw new FormatException("The record is not a view of a Chord ring.", error);
        }
    }

    public void Start(Instant now, Effects<ChordMessage> effects) => Publish(_view, effects);

    public void Receive(Address from, ChordMessage message, Instant now, Effects<ChordMessage> effects)
    {
        switch (message)
        {
            case Heartbeat { ViewId: { } viewId } heartbeat when !_view.DescendsFrom(viewId):
                HandleForeignHeartbeat(from, heartbeat, effects);
                break;
            case Heartbeat heartbeat:
                HandleHeartbeat(from, heartbeat, effects);
                Advance(effects);
                effects.Send(from, new Announcement(heartbeat.Incarnation, _view, _problem.Text));
                break;
            case RemoveNodes request:
                effects.Send(from, MarkAsDead(request.Ids));
                Advance(effects);
                break;
            case Describe:
                effects.Send(from, new Description(_view, Table: null, OwnedKeyCount: 0, _problem.Text));
                break;
        }
    }

    /// <summary>The host reports only refused connections, which show that the process has exited.</summary>
    public void OnDisconnected(Address peer, Instant now, Effects<ChordMessage> effects)
    {
        if (FindMember(peer) is { } member)
        {
            _failureDetector.OnExited(member);
            Advance(effects);
        }
    }

    public void Tick(Instant now, Effects<ChordMessage> effects)
    {
        NextTickAt = now + ChordNode.TickInterval;
        _ageOfView += ChordNode.TickInterval;
        _failureDetector.Tick();
        _lastNodeTimer.Tick();

        // If an overdue node has exited, this message causes a refused connection.
        foreach (var member in _view.GetMembers().Where(_failureDetector.IsOverdue))
        {
            effects.Send(member.Address, new Probe());
        }

        Advance(effects);
        _problem.Set(DescribeProblem(), effects);
    }

    public IReadOnlyList<string> DescribeState() =>
        [
            $"view {_view.Id.Version}",
            $"ring of {_view.Ring.Members.Count}",
            _view.Next is { } next ? $"proposes a ring of {next.Members.Count}" : "stable",
        ];

    /// <summary>Handles a node whose view this registry does not know, and warns the operators of both.</summary>
    private void HandleForeignHeartbeat(Address from, Heartbeat heartbeat, Effects<ChordMessage> effects)
    {
        // A member with such a view shows that this registry's directory is outdated. It must not be removed for
        // silence, or the other members could form a second ring with old values.
        if (FindMember(from) is { } member && member.Incarnation == heartbeat.Incarnation)
        {
            _failureDetector.OnHeartbeat(member, isLeaving: false);
        }

        const string Problem =
            "The registry and a node belong to different rings. If the registry was started with the wrong directory, "
            + "restart it with the right one (--data). Otherwise, kill that node and start it again.";
        effects.Send(from, new Announcement(heartbeat.Incarnation, _view, Problem));
        if (!_hasWarnedOfForeignNode)
        {
            _hasWarnedOfForeignNode = true;
            effects.Send(Address.HostProcess, new Warning(Problem));
        }
    }

    private void HandleHeartbeat(Address from, Heartbeat heartbeat, Effects<ChordMessage> effects)
    {
        _lastNodeTimer.OnHeartbeat(heartbeat, _view.Ring);
        var hasCurrentView = heartbeat.ViewId == _view.Id;
        var member = FindMember(from);
        if (member is null)
        {
            if (_view.IsStable && hasCurrentView && !heartbeat.IsLeaving && !_view.Ring.IsFull)
            {
                Propose(_view.Ring.With(from, heartbeat.Incarnation), failed: [], effects);
            }
        }
        else if (member.Incarnation == heartbeat.Incarnation)
        {
            _failureDetector.OnHeartbeat(member, heartbeat.IsLeaving);
            var mayLeave = _view.Ring.Members.Count > 1 || _lastNodeTimer.HasExpired;
            if (_view.IsStable && heartbeat.IsLeaving && mayLeave)
            {
                Propose(_view.Ring.Without(member), failed: [], effects);
            }
            else if (hasCurrentView && heartbeat.IsReady)
            {
                _readyMembers.Add(member);
            }
        }
        else if (hasCurrentView)
        {
            // Another process uses the member's address. It has seen a view with that member, so it is the later one.
            _failureDetector.OnExited(member);
        }
    }

    /// <summary>Treats silent nodes as if they had exited, so that the ring no longer waits for their keys.</summary>
    private ChordMessage MarkAsDead(IReadOnlyList<int> ids)
    {
        var members = _view.Ring.Members.Where(member => ids.Contains(member.Id)).ToList();
        if (ids.Except(members.Select(member => member.Id)).ToList() is [var unknownId, ..])
        {
            return new Rejected($"The ring has no node {unknownId}. 'ordo systems chord ring' lists the nodes.");
        }

        if (members.Find(member => !_failureDetector.HasFailed(member)) is { } running)
        {
            return new Rejected(
                $"Node {running.Id} has not been silent for long enough to be removed. "
                    + "To remove a running node, press Ctrl-C in its terminal."
            );
        }

        members.ForEach(_failureDetector.OnExited);
        return new Accepted();
    }

    /// <summary>Reacts to nodes that have failed or returned, and commits a proposal that is ready.</summary>
    private void Advance(Effects<ChordMessage> effects)
    {
        var failed = _failureDetector.ChooseMembersToRemove(_view.Ring);
        var hasJoinFailed = _view.GetJoiningMember() is { } joining && _failureDetector.HasFailed(joining);
        if (hasJoinFailed || !failed.SetEquals(_view.Failed))
        {
            Propose(_view.Ring.Without(failed), [.. failed], effects);
        }

        if (_view.Next is { } next && _readyMembers.IsSupersetOf(_view.GetParticipants()))
        {
            PrintChange(next, effects);
            Publish(_view.WithNextId(incarnation) with { Ring = next, Next = null, Failed = [] }, effects);
        }
    }

    private void Propose(Ring next, IReadOnlyList<Member> failed, Effects<ChordMessage> effects)
    {
        var view = _view.WithNextId(incarnation);
        Publish(view with { Next = next with { Version = view.Id.Version }, Failed = failed }, effects);
    }

    /// <summary>Stores a view, and prompts the nodes to fetch it with a heartbeat.</summary>
    private void Publish(View view, Effects<ChordMessage> effects)
    {
        effects.PersistSnapshot(JsonSerializer.SerializeToUtf8Bytes(view, ChordJson.Options));
        foreach (var member in _view.GetParticipants().Union(view.GetParticipants()))
        {
            effects.Send(member.Address, new Probe());
        }

        _view = view;
        _ageOfView = TimeSpan.Zero;
        _readyMembers.Clear();
        _failureDetector.Watch(view.GetMembers());
    }

    /// <summary>Says whom the ring is waiting for. It returns null if the wait is still short.</summary>
    private string? DescribeProblem()
    {
        // Of two silent neighbors, the view already lists one as failed, so the ring waits only for the other. The
        // message names both. If the operator removed just the other, the first would have the last copy of some keys,
        // and the ring would wait for it next.
        var silent = _view
            .Ring.Members.Where(member => _failureDetector.HasFailed(member) && !_failureDetector.HasExited(member))
            .ToList();
        if (silent.Except(_view.Failed).Any())
        {
            return $"The ring is waiting for a response from {FormatNodes(silent)}, because keys could be lost "
                + "otherwise. Remove only nodes that are dead, with "
                + $"'ordo systems chord remove-node {string.Join(' ', silent.Select(member => member.Id))}'.";
        }

        if (!_view.IsStable && _ageOfView > MaxUnreportedChange)
        {
            var unready = _view.GetParticipants().Except(_readyMembers).ToList();
            var cause = _view.GetJoiningMember() is null ? "" : ", because a new node is joining";
            return $"The ring is waiting for {FormatNodes(unready)} to hand over keys{cause}. "
                + "Check that all nodes can reach each other.";
        }

        if (_view is { IsStable: true, Ring.Members: [var last] } && _failureDetector.IsLeaving(last))
        {
            return $"Node {last.Id} is the last node. It waits {LastNodeTimer.Duration.TotalSeconds} seconds for a "
                + "new node to take its keys.";
        }

        return null;
    }

    private static string FormatNodes(List<Member> members) =>
        $"{(members.Count == 1 ? "node" : "nodes")} {string.Join(", ", members.Select(member => member.Id))}";

    private void PrintChange(Ring next, Effects<ChordMessage> effects)
    {
        if (_view.GetJoiningMember() is { } joined)
        {
            effects.Print(
                $"assigned node_id={joined.Id}, successor_id={next.GetSuccessor(joined).Id}, "
                    + $"predecessor_id={next.GetPredecessor(joined).Id}"
            );
        }

        foreach (var member in _view.Ring.Members.Except(next.Members))
        {
            var reason = _view.Failed.Contains(member) ? "does not respond" : "has left";
            var areKeysLost = next.Members.Count == 0 || _view.GetSource(member.Id) is null;
            var loss = areKeysLost ? " No copy of its keys remains." : "";
            effects.Print($"Removed node {member.Id}, which {reason}.{loss}");
        }
    }

    private Member? FindMember(Address address) =>
        _view.GetMembers().FirstOrDefault(member => member.Address == address);
}
