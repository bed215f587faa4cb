using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Olympics.Core;

/// <summary>
/// Lamport's totally ordered multicast, extended to tolerate crashes. An instance serves one view, which is one version
/// of the group's member list.
/// </summary>
/// <remarks>
/// <para>
/// <see cref="TotallyOrderedMulticast{T}"/> decides the order. It would wait forever for a member that has crashed, so
/// this class adds the flush protocol of virtual synchrony (Birman and Joseph, "Reliable Communication in the Presence
/// of Failures", 1987). The last requests of a failed member may have reached only some survivors. Each survivor
/// therefore relays the undelivered requests that it has from failed members, and then sends
/// <see cref="GroupMessage.FailedMemberFlushed"/>. Delivery pauses until every survivor has done so. Delivered requests
/// need no relay, because every member has acknowledged them.
/// </para>
/// <para>
/// Members never join a view. <see cref="GroupMulticast"/> closes the view and starts the next one instead.
/// </para>
/// </remarks>
/// <param name="members">The IDs of the front ends in the view.</param>
/// <param name="self">The ID of this front end.</param>
/// <param name="start">The initial value of the logical clock.</param>
internal sealed class SingleViewMulticast(IReadOnlyCollection<int> members, int self, long start = 0)
{
    /// <summary>The raffle needs only the timestamp of a request, so the payload is empty.</summary>
    private readonly TotallyOrderedMulticast<ValueTuple> _totalOrderMulticast = new(members, self, start);

    private readonly HashSet<int> _failedMemberIds = [];
    private readonly HashSet<(int Failed, int ReportedBy)> _flushReports = [];
    private readonly HashSet<int> _memberIdsDoneSending = [];

    /// <summary>The messages to send to every other front end, in order. The caller clears the list.</summary>
    public List<GroupMessage> Outbox { get; } = [];

    /// <summary>The delivered requests, in order. The caller clears the list.</summary>
    public List<LamportTimestamp> Delivered { get; } = [];

    /// <summary>The requests that are not delivered yet, in order.</summary>
    public IEnumerable<LamportTimestamp> HeldBack =>
        _totalOrderMulticast.HoldBackQueue.Select(message => message.Timestamp);

    public int HeldBackCount => _totalOrderMulticast.HoldBackQueue.Count;

    /// <summary>Whether every request of this view has been delivered here, and no more can follow.</summary>
    public bool IsComplete => HeldBackCount == 0 && IsFlushed && Survivors.All(_memberIdsDoneSending.Contains);

    private IEnumerable<int> Survivors => members.Where(member => !_failedMemberIds.Contains(member));

    private bool IsFlushed =>
        _failedMemberIds.All(failed => Survivors.All(member => _flushReports.Contains((failed, member))));

    /// <summary>Multicasts client requests, and returns the timestamp of the first.</summary>
    public LamportTimestamp MulticastRequests(int count = 1)
    {
        var first = _totalOrderMulticast.StampAndEnqueueOwnMessage(default).Timestamp;
        for (var index = 1; index < count; index++)
        {
            _totalOrderMulticast.StampAndEnqueueOwnMessage(default);
        }

        Outbox.Add(new GroupMessage.ClientRequestBatch(first, count));
        DeliverRequests();
        return first;
    }

    /// <summary>Handles a message from a member that has not been reported as failed.</summary>
    public void Receive(int from, GroupMessage message)
    {
        switch (message)
        {
            case GroupMessage.ClientRequestBatch request:
                foreach (var timestamp in request.GetTimestamps())
                {
                    _totalOrderMulticast.ReceiveMessage(new MulticastMessage<ValueTuple>(timestamp, default));
                }

                Outbox.Add(new GroupMessage.Ack(_totalOrderMulticast.LamportClock, request));
                break;
            case GroupMessage.Ack(var clock, var received):
                _totalOrderMulticast.ReceiveAck(new MulticastAck(from, clock, received.GetTimestamps().Last()));
                break;
            case GroupMessage.FailedMemberFlushed(var failed):
                _flushReports.Add((failed, from));
                break;
            case GroupMessage.NoMoreRequestsInView:
                _memberIdsDoneSending.Add(from);
                break;
        }

        DeliverRequests();
    }

    /// <summary>
    /// Removes a failed member and relays its undelivered requests to the other members. The caller must discard any
    /// later messages from the failed member.
    /// </summary>
    public void OnMemberFailed(int member)
    {
        if (!_failedMemberIds.Add(member))
        {
            return;
        }

        _totalOrderMulticast.RemoveMember(member);

        // Relay the undelivered requests of all failed members, including members that failed earlier. The member that
        // just failed may have relayed those earlier requests to this front end only.
        var orphans = HeldBack.Where(timestamp => _failedMemberIds.Contains(timestamp.Sender));
        Outbox.AddRange(orphans.Select(timestamp => new GroupMessage.ClientRequestBatch(timestamp)));
        Outbox.Add(new GroupMessage.FailedMemberFlushed(member));
        _flushReports.Add((member, self));
        DeliverRequests();
    }

    /// <summary>Announces that this front end submits no more requests in this view.</summary>
    public void AnnounceNoMoreRequests()
    {
        if (_memberIdsDoneSending.Add(self))
        {
            Outbox.Add(new GroupMessage.NoMoreRequestsInView());
        }
    }

    /// <summary>
    /// Delivers all queued requests. Call this method once another member has reported that it delivered every request
    /// of this view.
    /// </summary>
    /// <remarks>
    /// The reporting member needed this front end's acknowledgment of every request, so no request can be missing from
    /// the local queue.
    /// </remarks>
    public void DeliverRemainingRequests() => Delivered.AddRange(HeldBack);

    private void DeliverRequests()
    {
        if (!IsFlushed)
        {
            return;
        }

        while (_totalOrderMulticast.TryDeliver(out var message))
        {
            Delivered.Add(message.Timestamp);
        }
    }
}
