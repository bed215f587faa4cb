using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>A node of the ring. It routes lookups, serves the keys that it owns and follows the registry.</summary>
/// <param name="incarnation">See <see cref="Member.Incarnation"/>.</param>
internal sealed class ChordNode(Address address, long incarnation, Address registry) : INode<ChordMessage>
{
    /// <summary>How often a node sends a heartbeat, and repeats messages that have had no response.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>After this time without a response from the registry, the node warns the operator.</summary>
    private static readonly TimeSpan MaxRegistrySilence = TimeSpan.FromSeconds(5);

    private readonly ProblemReporter _problem = new();
    private readonly ClientRequests _requests = new(address, firstRequestId: incarnation);
    private readonly Replica _replica = new(incarnation);
    private View? _view;

    /// <summary>Null while this node is not in the ring.</summary>
    private FingerTable? _table;
    private Address? _leaveRequester;
    private bool _hasLeft;
    private bool _isLastNode;
    private TimeSpan _registrySilence;

    public Instant NextTickAt { get; private set; }

    private bool IsLeaving => _leaveRequester is not null || _hasLeft;

    public void Start(Instant now, Effects<ChordMessage> effects) => NextTickAt = now;

    public void Receive(Address from, ChordMessage message, Instant now, Effects<ChordMessage> effects)
    {
        switch (message)
        {
            case Operation when IsLeaving:
                effects.Send(from, ClientRequests.Unavailable);
                break;
            case Operation operation:
                _requests.Start(from, operation, now, effects);
                break;
            case Lookup lookup:
                FindSuccessor(lookup, effects);
                break;
            case OwnerFound found:
                _requests.OnOwnerFound(found, now, effects);
                break;
            case Execute execute:
                _replica.OnExecute(from, execute, effects);
                break;
            case Copy copy:
                _replica.OnCopy(from, copy, effects);
                break;
            case Copied copied:
                _replica.OnCopied(from, copied, effects);
                if (_view is { IsStable: false } && _replica.IsReady)
                {
                    SendHeartbeat(effects);
                }

                break;
            case Executed executed:
                _requests.OnExecuted(executed, effects);
                break;
            case NotExecuted notExecuted:
                _requests.OnNotExecuted(notExecuted);
                break;
            case Announcement announcement when announcement.Incarnation == incarnation:
                OnAnnouncement(announcement, effects);
                break;
            case Probe:
                SendHeartbeat(effects);
                break;
            case Leave:
                _leaveRequester = from;
                break;
            case Describe:
                effects.Send(from, new Description(_view, _table, CountOwnedKeys(), _problem.Text));
                break;
        }

        ContinueLeaving(effects);
    }

    /// <summary>Only the registry reacts to a server that has exited.</summary>
    public void OnDisconnected(Address peer, Instant now, Effects<ChordMessage> effects) { }

    public void Tick(Instant now, Effects<ChordMessage> effects)
    {
        NextTickAt = now + TickInterval;
        _requests.Tick(now, effects);
        _replica.Resend(effects);
        ContinueLeaving(effects);
        SendHeartbeat(effects);
        _registrySilence += TickInterval;
        if (_registrySilence >= MaxRegistrySilence)
        {
            _problem.Set(
                "The registry does not respond. No node can join, leave or be removed until it does.",
                effects
            );
        }
    }

    public IReadOnlyList<string> DescribeState() =>
        _table is null
            ? ["not in the ring"]
            :
            [
                $"ID {_table.Self.Id}",
                $"fingers {string.Join(' ', _table.Fingers.Select(finger => finger.Id))}",
                $"keys {_replica.Keys.Count()}",
            ];

    /// <summary>Takes one step of a lookup. A dropped lookup is repeated by its origin.</summary>
    private void FindSuccessor(Lookup lookup, Effects<ChordMessage> effects)
    {
        // A lookup with an unknown view comes from another ring, or from a node that has seen a change before this one.
        if (_table is null || !_view!.DescendsFrom(lookup.ViewId))
        {
            return;
        }

        // Nodes with different views could pass a lookup around in a circle.
        if (lookup.Path.Contains(_table.Self.Id))
        {
            return;
        }

        IReadOnlyList<int> path = [.. lookup.Path, _table.Self.Id];
        if (_table.Owns(lookup.KeyId))
        {
            effects.Send(lookup.Origin, new OwnerFound(lookup.RequestId, _table.Self, path));
        }
        else
        {
            effects.Send(_table.GetNextHop(lookup.KeyId).Address, lookup with { Path = path });
        }
    }

    private void OnAnnouncement(Announcement announcement, Effects<ChordMessage> effects)
    {
        _registrySilence = TimeSpan.Zero;
        _problem.Set(announcement.Problem, effects);

        // The node accepts only a view that descends from its current one. Any other view has been delayed by the
        // network, or comes from a registry that does not know this ring.
        var view = announcement.View;
        if (_view is null || (view.Id != _view.Id && view.DescendsFrom(_view.Id)))
        {
            ChangeView(view, effects);
        }
    }

    private void ChangeView(View view, Effects<ChordMessage> effects)
    {
        if (view.GetMembers().Any(IsSelf))
        {
            _isLastNode = view.Next is { Members.Count: 0 };
        }

        _view = view;
        UpdateFingerTable(view.Ring, effects);
        _replica.ChangeView(view, effects);
        _requests.ChangeView(view, effects);
        ContinueLeaving(effects);
        SendHeartbeat(effects);

        // An earlier process at this address is about to be removed, which makes space for this one.
        var hasPlace = !view.Ring.IsFull || view.Ring.Members.Any(member => member.Address == address);
        if (view.IsStable && !hasPlace && !IsLeaving)
        {
            effects.Send(Address.HostProcess, new Rejected("The chord is currently full"));
        }
    }

    private void UpdateFingerTable(Ring ring, Effects<ChordMessage> effects)
    {
        var wasInRing = _table is not null;
        _table = ring.Members.FirstOrDefault(IsSelf) is { } self ? new FingerTable(ring, self) : null;
        if (_table is not null && !wasInRing)
        {
            effects.Print(
                $"predecessor = {_table.Predecessor.Id}, my id = {_table.Self.Id}, successor = {_table.Successor.Id}"
            );
            effects.Send(Address.HostProcess, new Joined());
        }
        else if (_table is null && wasInRing && !IsLeaving)
        {
            var warning = "The registry has removed this node, because it did not respond. It will join again.";
            effects.Send(Address.HostProcess, new Warning(warning));
        }
    }

    /// <summary>Lets the host stop once the ring no longer needs this node, and no client is waiting.</summary>
    private void ContinueLeaving(Effects<ChordMessage> effects)
    {
        if (_leaveRequester is not { } requester)
        {
            return;
        }

        var isMember = _view is not null && _view.GetMembers().Any(IsSelf);
        if (!isMember && _requests.IsEmpty)
        {
            _hasLeft = true;
            effects.Send(requester, new Left(_isLastNode));
            _leaveRequester = null;
        }
    }

    private void SendHeartbeat(Effects<ChordMessage> effects)
    {
        // A delayed request to join may still cause a proposal. A node that is about to exit must not complete it.
        if (!_hasLeft)
        {
            effects.Send(registry, new Heartbeat(incarnation, _view?.Id, _replica.IsReady, IsLeaving));
        }
    }

    private int CountOwnedKeys() =>
        _table is null ? 0 : _replica.Keys.Select(_view!.Ring.Ids.GetKeyId).Count(_table.Owns);

    private bool IsSelf(Member member) => member.Incarnation == incarnation;
}
