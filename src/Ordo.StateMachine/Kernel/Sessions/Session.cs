using System;
using System.Collections.Generic;
using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// One session in memory: its row, and its answers by rising number. Only <see cref="SessionTable"/> changes it.
/// </summary>
/// <remarks>
/// A client waits for some dozens of answers at most, nearly in order: a sorted list is the smallest and fastest thing.
/// </remarks>
internal sealed class Session(SessionRow row)
{
    private readonly List<StoredResponse> _responses = [];

    /// <summary>The row; <see cref="IncrementalStateHash.ReplaceRecordAndUpdateHash"/> changes it.</summary>
    public SessionRow Row = row;

    /// <summary>The sum of the hashes of all answers here: what the content loses when the session ends.</summary>
    public ulong ResponsesHashSum { get; private set; }

    public int ResponseCount => _responses.Count;

    /// <summary>What the stored responses count against the owner's quota.</summary>
    public QuotaUsage ResponseQuotaUsage { get; private set; }

    /// <summary>The highest number with an answer. There must be one.</summary>
    public ulong HighestStoredRequestNumber => _responses[^1].RequestNumber;

    /// <summary>Its place among all sessions, by last use; null once it has ended.</summary>
    public LinkedListNode<Session>? LruNode { get; set; }

    public bool TryFindResponse(ulong number, out StoredResponse response)
    {
        var index = FindResponseIndex(number);
        var found = index < _responses.Count && _responses[index].RequestNumber == number;
        response = found ? _responses[index] : default;
        return found;
    }

    /// <summary>Keeps an answer, and gives its hash. The number must not have one.</summary>
    public ulong AddResponse(StoredResponse response)
    {
        _responses.Insert(FindResponseIndex(response.RequestNumber), response);
        var hash = IncrementalStateHash.ComputeRecordHash(response.Bytes, Row.Id);
        ResponsesHashSum += hash;
        ResponseQuotaUsage = ResponseQuotaUsage.Plus(MemoryFootprint.ForStoredResponse(response.Bytes.Length));
        return hash;
    }

    /// <summary>
    /// Removes the responses below a request number. Returns their usage and the sum of their hashes.
    /// </summary>
    public (QuotaUsage Usage, ulong HashSum) RemoveResponsesBelow(ulong number)
    {
        QuotaUsage usage = default;
        ulong hashSum = 0;
        var count = 0;
        while (count < _responses.Count && _responses[count].RequestNumber < number)
        {
            usage = usage.Plus(MemoryFootprint.ForStoredResponse(_responses[count].Bytes.Length));
            hashSum += IncrementalStateHash.ComputeRecordHash(_responses[count++].Bytes, Row.Id);
        }

        _responses.RemoveRange(0, count);
        ResponsesHashSum -= hashSum;
        ResponseQuotaUsage = ResponseQuotaUsage.Minus(usage);
        TrimExcessCapacity();
        return (usage, hashSum);
    }

    public void CopyResponses(Span<StoredResponse> destination) =>
        CollectionsMarshal.AsSpan(_responses).CopyTo(destination);

    /// <summary>Gives memory back that only a burst of requests needed.</summary>
    private void TrimExcessCapacity()
    {
        const int minCapacity = 16;
        if (_responses.Capacity > minCapacity && _responses.Count < _responses.Capacity / 4)
        {
            _responses.Capacity = _responses.Count * 2;
        }
    }

    /// <summary>Where the number stands, or would stand. Most often it is the highest.</summary>
    private int FindResponseIndex(ulong number)
    {
        if (_responses.Count == 0 || HighestStoredRequestNumber < number)
        {
            return _responses.Count;
        }

        int low = 0,
            high = _responses.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_responses[middle].RequestNumber < number)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}

/// <summary>
/// One session. It was last used at an ordered time in unix milliseconds, and its client awaits number 1 at first.
/// </summary>
/// <param name="OwnerUserId">The user who opened it, or 0. No other user can use or close it.</param>
internal readonly record struct SessionRow(
    ulong Id,
    long LastUsedAtMs,
    ulong LowestPendingRequestNumber,
    ulong OwnerUserId
) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SessionRecordKind.Session);
        writer.WriteUInt64(Id);
        writer.WriteUInt64((ulong)LastUsedAtMs);
        writer.WriteUInt64(LowestPendingRequestNumber);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static SessionRow Read(ref ByteReader reader)
    {
        var row = new SessionRow(
            reader.ReadUInt64(),
            (long)reader.ReadUInt64(),
            reader.ReadUInt64(),
            reader.ReadVarUInt64()
        );
        if (row.Id == 0 || row.LastUsedAtMs < 0 || row.LowestPendingRequestNumber == 0)
        {
            reader.MarkFailed();
        }

        return row;
    }
}
