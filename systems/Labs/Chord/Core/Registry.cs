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
/// <param name="failureTimeout">How long a node may be silent before it is removed.</param>
internal sealed class Registry(View initialView, TimeSpan failureTimeout) : INode<ChordMessage>
{
    public static readonly TimeSpan DefaultFailureTimeout = TimeSpan.FromSeconds(5);

    private readonly FailureDetector _failureDetector = new(failureTimeout);
    private readonly HashSet<Member> _readyMembers = [];
    private View _view = initialView;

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
            case Heartbeat heartbeat:
                if (heartbeat.RegistryId == _view.RegistryId)
                {
                    HandleHeartbeat(from, heartbeat, effects);
                    Advance(effects);
                }

                effects.Send(from, new Announcement(_view));
                break;
            case Describe:
                effects.Send(from, new Description(_view, Table: null, OwnedKeyCount: 0));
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
        _failureDetector.Tick();

        // If an overdue node has exited, this message causes a refused connection.
        foreach (var member in _view.GetMembers().Where(_failureDetector.IsOverdue))
        {
            effects.Send(member.Address, new Announcement(_view));
        }

        Advance(effects);
    }

    private void HandleHeartbeat(Address from, Heartbeat heartbeat, Effects<ChordMessage> effects)
    {
        var hasCurrentView = heartbeat.Version == _view.Version;
        var member = FindMember(from);
        if (member is null)
        {
            if (_view.IsStable && hasCurrentView && !_view.Ring.IsFull)
            {
                Propose(_view.Ring.With(from, heartbeat.Incarnation), failed: [], effects);
            }
        }
        else if (member.Incarnation == heartbeat.Incarnation)
        {
            _failureDetector.OnHeartbeat(member, heartbeat.IsLeaving);
            if (_view.IsStable && heartbeat.IsLeaving && _view.Ring.Members.Count > 1)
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
            Publish(_view with { Version = _view.Version + 1, Ring = next, Next = null, Failed = [] }, effects);
        }
    }

    private void Propose(Ring next, IReadOnlyList<Member> failed, Effects<ChordMessage> effects)
    {
        var version = _view.Version + 1;
        Publish(_view with { Version = version, Next = next with { Version = version }, Failed = failed }, effects);
    }

    /// <summary>Stores a view before sending it, so that a restarted registry never reuses a version.</summary>
    private void Publish(View view, Effects<ChordMessage> effects)
    {
        effects.PersistSnapshot(JsonSerializer.SerializeToUtf8Bytes(view, ChordJson.Options));
        foreach (var member in _view.GetParticipants().Union(view.GetParticipants()))
        {
            effects.Send(member.Address, new Announcement(view));
        }

        _view = view;
        _readyMembers.Clear();
        _failureDetector.Watch(view.GetMembers());
    }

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
            var loss = _view.GetSource(member.Id) is null ? " No copy of its keys remains." : "";
            effects.Print($"Removed node {member.Id}, which {reason}.{loss}");
        }
    }

    private Member? FindMember(Address address) =>
        _view.GetMembers().FirstOrDefault(member => member.Address == address);
}
