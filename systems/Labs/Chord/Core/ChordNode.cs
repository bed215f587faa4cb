using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>A node of the ring. It routes lookups, serves the keys that it owns and follows the registry.</summary>
/// <param name="incarnation">See <see cref="Member.Incarnation"/>.</param>
internal sealed class ChordNode(Address address, long incarnation, Address registry) : INode<ChordMessage>
{
    /// <summary>How often a node sends a heartbeat, and repeats messages that have had no response.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly ClientRequests _requests = new(address, firstRequestId: incarnation);
    private readonly Replica _replica = new(incarnation);
    private View? _view;

    /// <summary>Null while this node is not in the ring.</summary>
    private FingerTable? _table;
    private Address? _leaveRequester;
    private bool _hasLeft;
    private bool _isRegistryDown;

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
                _requests.OnOwnerFound(found, effects);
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
            case Announcement announcement:
                OnAnnouncement(announcement.View, effects);
                break;
            case Leave:
                _leaveRequester = from;
                break;
            case Describe:
                effects.Send(from, new Description(_view, _table, CountOwnedKeys()));
                break;
        }

        ContinueLeaving(effects);
    }

    public void OnDisconnected(Address peer, Instant now, Effects<ChordMessage> effects)
    {
        if (peer == registry && !_isRegistryDown)
        {
            _isRegistryDown = true;
            Warn("The registry is not running. No node can join, leave or be removed until it is restarted.", effects);
        }
    }

    public void Tick(Instant now, Effects<ChordMessage> effects)
    {
        NextTickAt = now + TickInterval;
        _requests.Tick(now, effects);
        _replica.Resend(effects);
        ContinueLeaving(effects);
        SendHeartbeat(effects);
    }

    /// <summary>Takes one step of a lookup. A dropped lookup is repeated by its origin.</summary>
    private void FindSuccessor(Lookup lookup, Effects<ChordMessage> effects)
    {
        // Nodes with different views could pass a lookup around in a circle.
        if (_table is null || lookup.Path.Contains(_table.Self.Id))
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

    private void OnAnnouncement(View view, Effects<ChordMessage> effects)
    {
        _isRegistryDown = false;
        if (_view is not null && view.RegistryId != _view.RegistryId)
        {
            effects.Send(Address.HostProcess, new Rejected("The registry has started a new ring. Restart this node."));
            return;
        }

        if (_view is not null && view.Version <= _view.Version)
        {
            return;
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
            Warn("The registry has removed this node, because it did not respond. It will join again.", effects);
        }
    }

    /// <summary>Lets the host stop once the ring no longer needs this node, and no client is waiting.</summary>
    private void ContinueLeaving(Effects<ChordMessage> effects)
    {
        if (_leaveRequester is not { } requester)
        {
            return;
        }

        var members = _view?.GetMembers().ToList() ?? [];
        _hasLeft |= !members.Exists(IsSelf);
        var isLast = !_hasLeft && members.Count == 1;
        if ((_hasLeft || isLast) && _requests.IsEmpty)
        {
            effects.Send(requester, new Left(isLast));
            _leaveRequester = null;
        }
    }

    private void SendHeartbeat(Effects<ChordMessage> effects)
    {
        // A heartbeat from a node that has left would be a request to join.
        if (!_hasLeft)
        {
            effects.Send(
                registry,
                new Heartbeat(incarnation, _view?.RegistryId, _view?.Version, _replica.IsReady, IsLeaving)
            );
        }
    }

    private int CountOwnedKeys() =>
        _table is null ? 0 : _replica.Keys.Select(_view!.Ring.Ids.GetKeyId).Count(_table.Owns);

    private bool IsSelf(Member member) => member.Incarnation == incarnation;

    private static void Warn(string text, Effects<ChordMessage> effects) =>
        effects.Send(Address.HostProcess, new Warning(text));
}
