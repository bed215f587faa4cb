using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A client session and its stored responses. Only <see cref="SessionTable"/> changes it.</summary>
/// <remarks>
/// The responses are in a list that is sorted by request number. This is efficient because a client typically has at
/// most a few dozen pending requests, which arrive almost in order.
/// </remarks>
internal sealed class Session(RecordTracker tracker, SessionRow row, UserSessions owner)
    : StoredRow<SessionRow>(tracker, row)
{
    private readonly List<StoredResponse> _responses = [];

    /// <summary>The totals of the responses. They let a session end without reading its responses.</summary>
    private ulong _responseHashSum;
    private QuotaUsage _responseUsage;

    public int ResponseCount => _responses.Count;

    /// <summary>The highest request number with a stored response. At least one response must be stored.</summary>
    public ulong HighestStoredRequestNumber => _responses[^1].RequestNumber;

    /// <summary>The session's node in the least-recently-used list, or null after the session has ended.</summary>
    public LinkedListNode<Session>? LruNode { get; set; }

    /// <summary>All sessions of the user who opened this one.</summary>
    public UserSessions Owner => owner;

    /// <summary>The session's node in its owner's list of all sessions.</summary>
    public LinkedListNode<Session> OwnerNode => field ??= new(this);

    /// <summary>The session's node in its owner's list of the sessions that store responses.</summary>
    public LinkedListNode<Session>? ResponseHolderNode { get; set; }

    public bool HasResponseBelow(ulong number) => _responses.Count > 0 && _responses[0].RequestNumber < number;

    public bool TryFindResponse(ulong number, out StoredResponse response)
    {
        var index = FindResponseIndex(number);
        response = index >= 0 ? _responses[index] : default;
        return index >= 0;
    }

    /// <summary>Stores a response. The request number must not have a response yet.</summary>
    public void AddResponse(StoredResponse response)
    {
        var index = FindResponseIndex(response.RequestNumber);
        if (index >= 0)
        {
            throw new UnreachableException($"Request {response.RequestNumber} of session {Row.Id} was executed twice.");
        }

        _responses.Insert(~index, response);
        var usage = MemoryFootprint.ForStoredResponse(response.Bytes.Length);
        Account(Hash64.Compute(response.Bytes, Row.Id), usage);
        owner.OnResponseStored(this, usage.MemoryBytes);
    }

    /// <summary>Removes the responses whose request number is less than <paramref name="number"/>.</summary>
    public void RemoveResponsesBelow(ulong number)
    {
        QuotaUsage usage = default;
        ulong hashSum = 0;
        var count = 0;
        while (count < _responses.Count && _responses[count].RequestNumber < number)
        {
            usage = usage.Plus(MemoryFootprint.ForStoredResponse(_responses[count].Bytes.Length));
            hashSum += Hash64.Compute(_responses[count++].Bytes, Row.Id);
        }

        _responses.RemoveRange(0, count);
        Tracker.Work.CountBytes(usage.MemoryBytes);
        Refund(hashSum, usage);
        TrimExcessCapacity();
    }

    public override void Delete()
    {
        Refund(_responseHashSum, _responseUsage);
        base.Delete();
    }

    public void CopyResponses(Span<StoredResponse> destination) =>
        CollectionsMarshal.AsSpan(_responses).CopyTo(destination);

    private void Refund(ulong hashSum, QuotaUsage usage)
    {
        Account(0 - hashSum, usage.Times(-1));
        owner.OnResponsesDiscarded(this, usage.MemoryBytes);
    }

    private void Account(ulong hashChange, QuotaUsage usageChange)
    {
        _responseHashSum += hashChange;
        _responseUsage = _responseUsage.Plus(usageChange);
        Tracker.AddHash(hashChange);
        Tracker.AddCharge(new Charge(QuotaResource.Responses, Row.OwnerUserId, usageChange));
    }

    /// <summary>Releases the memory that is left over from a burst of requests.</summary>
    private void TrimExcessCapacity()
    {
        const int minCapacity = 16;
        if (_responses.Capacity > minCapacity && _responses.Count < _responses.Capacity / 4)
        {
            _responses.Capacity = _responses.Count * 2;
        }
    }

    /// <summary>Returns the index of a request, or the bitwise complement of the index at which it belongs.</summary>
    private int FindResponseIndex(ulong number) =>
        _responses.Count == 0 || HighestStoredRequestNumber < number
            ? ~_responses.Count
            : CollectionsMarshal.AsSpan(_responses).BinarySearch(new SearchKey(number));

    private readonly struct SearchKey(ulong number) : IComparable<StoredResponse>
    {
        public int CompareTo(StoredResponse other) => number.CompareTo(other.RequestNumber);
    }
}

/// <summary>The snapshot record of a client session.</summary>
/// <param name="LastUsedAtMs">The cluster time of the last request, in Unix milliseconds.</param>
/// <param name="LowestPendingRequestNumber">
/// The lowest request number for which the client still needs a response.
/// </param>
/// <param name="OwnerUserId">The user who opened the session, or 0. No other user can use or close the session.</param>
/// <param name="ThrottledRequestNumber">
/// The request that was rejected because its response could not be stored, or 0. Later requests are rejected too until
/// this one is executed or given up, so that they cannot overtake it.
/// </param>
internal readonly record struct SessionRow(
    ulong Id,
    long LastUsedAtMs,
    ulong LowestPendingRequestNumber,
    ulong OwnerUserId,
    ulong ThrottledRequestNumber = 0
) : IStateRecord
{
    public Charge Charge => new(QuotaResource.Sessions, OwnerUserId, MemoryFootprint.PerSession);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SessionRecordKind.Session);
        writer.WriteUInt64(Id);
        writer.WriteUInt64((ulong)LastUsedAtMs);
        writer.WriteUInt64(LowestPendingRequestNumber);
        writer.WriteVarUInt64(OwnerUserId);
        writer.WriteVarUInt64(ThrottledRequestNumber);
    }

    public static SessionRow Read(ref ByteReader reader)
    {
        var row = new SessionRow(
            reader.ReadUInt64(),
            (long)reader.ReadUInt64(),
            reader.ReadUInt64(),
            reader.ReadVarUInt64(),
            reader.ReadVarUInt64()
        );
        if (row.Id == 0 || row.LastUsedAtMs < 0 || row.LowestPendingRequestNumber == 0)
        {
            reader.MarkFailed();
        }

        return row;
    }
}
