using System;

namespace Ordo.StateMachine;

/// <summary>
/// The time at which the oldest message of a topic expires. Entries are sorted by time and then by name, so the order
/// is the same on every member.
/// </summary>
internal readonly record struct ExpiryQueueEntry(long ExpiresAtMs, string TopicName) : IComparable<ExpiryQueueEntry>
{
    public int CompareTo(ExpiryQueueEntry other)
    {
        var byTime = ExpiresAtMs.CompareTo(other.ExpiresAtMs);
        return byTime != 0 ? byTime : string.CompareOrdinal(TopicName, other.TopicName);
    }
}
