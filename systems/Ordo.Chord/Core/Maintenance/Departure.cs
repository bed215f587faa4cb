using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Core.Routing;
using Ordo.Primitives;

namespace Ordo.Chord.Core.Maintenance;

/// <summary>Both sides of a voluntary departure: leaving the ring, and taking over from a node that leaves.</summary>
/// <remarks>
/// <para>
/// A leaving node finishes its writes, transfers its entries to its successor, and offers the successor its range with
/// a <see cref="Leaving"/> message. Once the offer is accepted, it informs its predecessor. Any number of nodes may do
/// this at the same time. Five rules ensure that the keys reach a node that stays:
/// </para>
/// <list type="number">
/// <item>
/// A node transfers every entry that it stores, not only those in its range. Just after a join or another departure,
/// it may hold the only copy of a key that it does not own.
/// </item>
/// <item>
/// A node rejects offers while its own offer may have been accepted, and it repeats its transfer after accepting one.
/// Its own offer is therefore always accepted later than those it accepted, so keys cannot be handed around in a
/// circle. A rejected node retries after a random delay, which breaks the tie when the whole ring leaves.
/// </item>
/// <item>
/// A node lets a join into its range finish first. The joining node may be the only one that stays, and it must be
/// able to fetch the writes that it missed while joining.
/// </item>
/// <item>
/// A node is the last one only if its <see cref="ConfirmedRange"/> is the whole ring. Knowing no other node proves
/// nothing. After a few timeouts, a group of leaving nodes can form a ring of its own while other nodes stay. Handovers
/// within that group never cover the ranges of the nodes outside it. Any node but the last one must find a node that
/// takes its keys, or the departure fails.
/// </item>
/// <item>
/// A node passes on its contacts, the addresses that it has recently known, along with its keys. The node that ends up
/// with the keys of such a group can therefore find a host that only another node of the group knew.
/// </item>
/// </list>
/// </remarks>
internal sealed class Departure(
    NodeContext node,
    Questions questions,
    RoutingTable table,
    Membership membership,
    ChordProtocol protocol,
    KeyRange range,
    KeyStore store
)
{
    /// <summary>The slowest expected transfer. A large store extends the timeout accordingly.</summary>
    private const long MinBytesPerSecond = 8 * 1024 * 1024;

    /// <summary>How many addresses are remembered and passed on. The most recently seen ones are kept.</summary>
    private const int MaxContacts = 64;

    /// <summary>How many contacts a node without a successor tries in each stabilization interval.</summary>
    private const int ContactsPerSearch = 16;

    /// <summary>The addresses of other hosts that may still be running.</summary>
    private readonly Remembered _contacts = new(MaxContacts);

    /// <summary>The nodes that are joining in this node's range, and when each is assumed to have given up.</summary>
    private readonly Dictionary<NodeRef, Instant> _joiners = [];

    private Phase _phase = Phase.NotStarted;
    private TimeSpan _timeout;
    private Instant _deadline = Instant.Forever;
    private Instant _retryAt = Instant.Never;
    private Instant _nextSearch = Instant.Never;

    /// <summary>What currently prevents the handover. It is reported if the deadline passes.</summary>
    private string _obstacle = "writes or a join were still in progress";

    /// <summary>Whether this node has sent an offer, and its latest offer has not been explicitly rejected.</summary>
    private bool _offerMayBeAccepted;

    /// <summary>How many offers this node has accepted. A change during a transfer means that it missed keys.</summary>
    private int _offersAccepted;

    private enum Phase
    {
        /// <summary>The node is not leaving.</summary>
        NotStarted,

        /// <summary>The node waits for writes, for a join, or for the time of its next attempt.</summary>
        Waiting,

        /// <summary>An attempt is in progress: first the transfer of the entries, then the offer.</summary>
        HandingOver,

        /// <summary>The offer was accepted, no handover was needed, or the deadline has passed.</summary>
        Finished,
    }

    /// <summary>Why the keys could not be handed over, or null if the departure has not failed.</summary>
    public string? Problem { get; private set; }

    /// <summary>When <see cref="Continue"/> must be called next.</summary>
    public Instant NextDue => _retryAt > node.Now ? Instant.Min(_retryAt, _deadline) : _deadline;

    private bool IsLastNode => range.Confirmed.StartAfterJoiners() == node.Self.Id;

    /// <summary>Starts to leave the ring.</summary>
    public void Leave()
    {
        if (!membership.IsOnRing)
        {
            membership.Standing = Standing.Gone;
        }
        else if (_phase == Phase.NotStarted)
        {
            membership.Standing = Standing.Leaving;
            _phase = Phase.Waiting;
            _timeout = node.Options.LeaveTimeout + TimeSpan.FromSeconds(store.Bytes / MinBytesPerSecond);
            _deadline = node.Now + _timeout;
            CollectContacts();
        }
    }

    /// <summary>Remembers a host that this node can turn to if it loses all its successors while leaving.</summary>
    private void AddContact(string address)
    {
        if (address != node.Self.Address && !membership.Classic.Contains(address))
        {
            _contacts.Add(address);
        }
    }

    /// <summary>Adds the hosts that this node knows now. The routing table may soon forget them.</summary>
    private void CollectContacts()
    {
        foreach (var address in membership.LostAddresses.All)
        {
            AddContact(address);
        }

        foreach (var known in table.Known())
        {
            AddContact(known.Address);
        }

        if (table.Predecessor is { } predecessor)
        {
            AddContact(predecessor.Address);
        }
    }

    /// <summary>Records whether the sender of a request is still joining, and adds it to the contacts.</summary>
    public void TrackJoin(NodeRef sender, bool isInProgress)
    {
        AddContact(sender.Address);
        ForgetAbandonedJoins();
        _joiners.Remove(sender);
        if (isInProgress && _joiners.Count < ChordOptions.MaxJoiners)
        {
            _joiners.Add(sender, node.Now + node.Options.Lease);
            range.Confirmed.OnJoining(sender.Id);
        }
    }

    private void ForgetAbandonedJoins()
    {
        foreach (var (joiner, deadline) in _joiners)
        {
            if (deadline <= node.Now)
            {
                _joiners.Remove(joiner);
            }
        }
    }

    /// <summary>
    /// Whether a join into this node's range has yet to finish. The node waits for at most half of its timeout, so
    /// that joins that keep failing cannot prevent the handover.
    /// </summary>
    private bool MustWaitForJoin()
    {
        ForgetAbandonedJoins();
        var hasTime = node.Now + (_timeout / 2) < _deadline;
        return _joiners.Count > 0 && hasTime;
    }

    /// <summary>Advances the departure. Called after every input.</summary>
    /// <param name="isWriting">Whether a write is in progress. The transfer could miss it, so it has to wait.</param>
    public void Continue(bool isWriting)
    {
        if (node.Now >= _deadline)
        {
            Problem = store.Texts > 0 ? $"{_obstacle} after {_timeout.TotalSeconds} s" : null;
            Finish(heir: null);
        }
        else if (_phase == Phase.Waiting && node.Now >= _retryAt && !isWriting && !MustWaitForJoin())
        {
            _phase = Phase.HandingOver;
            ChooseSuccessor();
        }
    }

    /// <summary>Starts one attempt to hand over. Every attempt ends in Finish or in RetryLater.</summary>
    private void ChooseSuccessor()
    {
        CollectContacts();
        membership.FallBackToPredecessor();
        var successor = table.Successor;
        if (membership.IsClassic(successor))
        {
            // The host saves the keys through the classic protocol after the registry has removed this node.
            Finish(successor);
        }
        else if (successor != node.Self)
        {
            TransferEntries(successor);
        }
        else if (IsLastNode || store.Texts == 0)
        {
            Finish(heir: null);
        }
        else
        {
            SearchForSuccessor();
            RetryLater("no other node was reachable");
        }
    }

    /// <summary>Pings the next few contacts. A host responds only if it has a node that is not leaving.</summary>
    private void SearchForSuccessor()
    {
        if (node.Now < _nextSearch)
        {
            return;
        }

        _nextSearch = node.Now + node.Options.StabilizeInterval;
        foreach (var address in _contacts.Next(ContactsPerSearch))
        {
            questions.AskAnyone(
                address,
                number => new Ping(number),
                (responder, reply) => protocol.AdoptSuccessorIfCloser(reply is Pong ? responder : null)
            );
        }
    }

    /// <summary>Copies every entry that the successor lacks, and offers the range if nothing changed since.</summary>
    private void TransferEntries(NodeRef successor)
    {
        var before = (range.Changes, _offersAccepted);
        _obstacle = $"the transfer to {successor.Address} was incomplete";
        new Comparison(node, questions, store, successor, ComparisonKind.Handover, result =>
        {
            if (_phase == Phase.Finished)
            {
                return;
            }

            var isOutdated = before != (range.Changes, _offersAccepted) || successor != table.Successor;
            if (result.IsOtherFull)
            {
                RetryLater($"{successor.Address} had no free space");
            }
            else if (!result.IsComplete || isOutdated || MustWaitForJoin())
            {
                RetryLater(_obstacle);
            }
            else
            {
                OfferRange(successor);
            }
        }).Start(node.Self.Id, node.Self.Id);
    }

    /// <summary>Asks the successor to take over. This node never serves its range again, even if rejected.</summary>
    private void OfferRange(NodeRef successor)
    {
        membership.IsHandingOver = true;
        _offerMayBeAccepted = true;
        _obstacle = $"{successor.Address} had not accepted them";
        SendLeaving(successor, reply =>
        {
            if (_phase == Phase.Finished)
            {
                return;
            }

            if (reply is Farewell)
            {
                membership.SetHeir(successor);
                Finish(successor);
                return;
            }

            // After a timeout the outcome is unknown. Only a rejection proves that the range is still this node's.
            if (reply is Notified rejection)
            {
                _offerMayBeAccepted = false;
                if (rejection.Predecessor is { } between)
                {
                    membership.SetSuccessors(between, [.. table.Successors]);
                }
            }

            RetryLater(_obstacle);
        });
    }

    private void RetryLater(string obstacle)
    {
        var interval = node.Options.StabilizeInterval;
        _obstacle = obstacle;
        _phase = Phase.Waiting;
        _retryAt = node.Now + node.Random.Between(interval / 100, interval / 10);
    }

    /// <summary>Ends the departure. If a node has taken over, the predecessor is pointed to it first.</summary>
    /// <param name="heir">The node that has taken over this node's range, or null if no node has.</param>
    private void Finish(NodeRef? heir)
    {
        _phase = Phase.Finished;
        _deadline = Instant.Forever;
        membership.IsHandingOver = true;
        if (
            heir is not null
            && table.Predecessor is { } predecessor
            && predecessor != heir
            && predecessor != table.Successor
            && !membership.IsClassic(predecessor)
        )
        {
            SendLeaving(predecessor, _ => membership.Standing = Standing.Gone);
        }
        else
        {
            membership.Standing = Standing.Gone;
        }
    }

    private void SendLeaving(NodeRef neighbor, Action<Reply?> then)
    {
        CollectContacts();
        var contacts = new List<NodeRef>();
        foreach (var address in _contacts.All)
        {
            contacts.Add(NodeRef.At(address));
        }

        questions.Ask(
            neighbor,
            number => new Leaving(
                number,
                table.Predecessor,
                range.Start,
                range.Confirmed.StartAfterJoiners(),
                [.. table.Successors],
                contacts
            ),
            then
        );
    }

    /// <summary>Handles the departure of a neighbor. The message is an offer if this node is its successor.</summary>
    public void OnLeaving(NodeRef leaver, Leaving leaving)
    {
        foreach (var contact in leaving.Contacts)
        {
            AddContact(contact.Address);
        }

        var isOffer = leaving.Successors.Count > 0 && leaving.Successors[0] == node.Self;
        if (isOffer)
        {
            if (RejectOffer(leaver, leaving.Number) is { } rejection)
            {
                node.Send(leaver, rejection);
                return;
            }

            _offersAccepted++;
            membership.TakeOverRange(leaver, leaving);
        }

        _joiners.Remove(leaver);
        membership.OnLeft(leaver, leaving.Successors);
        node.Send(leaver, new Farewell(leaving.Number));
    }

    /// <summary>Returns the response that rejects an offer, or null if the offer can be accepted.</summary>
    private Reply? RejectOffer(NodeRef leaver, ulong number)
    {
        // This node has already passed on its own keys, so further keys would be lost with it.
        if (_phase == Phase.Finished)
        {
            return new NotOnRing(number);
        }

        // The leaving node has skipped its real successor.
        if (table.Predecessor is { } between && between.Id.IsBetween(leaver.Id, node.Self.Id))
        {
            return new Notified(number, between);
        }

        // If this node's own offer has been accepted, it is too late to pass on more keys. The other node retries.
        return _offerMayBeAccepted ? new Notified(number, null) : null;
    }
}
