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
    private readonly List<Answer> _answers = [];

    /// <summary>The row; <see cref="ContentHash.Replace"/> changes it.</summary>
    public SessionRow Row = row;

    /// <summary>The sum of the hashes of all answers here: what the content loses when the session ends.</summary>
    public ulong AnswersContent { get; private set; }

    public int AnswerCount => _answers.Count;

    /// <summary>What the stored responses count against the owner's quota.</summary>
    public Usage Responses { get; private set; }

    /// <summary>The highest number with an answer. There must be one.</summary>
    public ulong HighestKept => _answers[^1].Number;

    /// <summary>Its place among all sessions, by last use; null once it has ended.</summary>
    public LinkedListNode<Session>? Place { get; set; }

    public bool TryFind(ulong number, out Answer answer)
    {
        var at = IndexOf(number);
        var found = at < _answers.Count && _answers[at].Number == number;
        answer = found ? _answers[at] : default;
        return found;
    }

    /// <summary>Keeps an answer, and gives its hash. The number must not have one.</summary>
    public ulong Keep(Answer answer)
    {
        _answers.Insert(IndexOf(answer.Number), answer);
        var hash = ContentHash.Of(answer.Bytes, Row.Id);
        AnswersContent += hash;
        Responses = Responses.Plus(Footprint.Response(answer.Bytes.Length));
        return hash;
    }

    /// <summary>
    /// Removes the responses below a request number. Returns their usage and the sum of their hashes.
    /// </summary>
    public (Usage Usage, ulong Hashes) DropBelow(ulong number)
    {
        Usage usage = default;
        ulong hashes = 0;
        var count = 0;
        while (count < _answers.Count && _answers[count].Number < number)
        {
            usage = usage.Plus(Footprint.Response(_answers[count].Bytes.Length));
            hashes += ContentHash.Of(_answers[count++].Bytes, Row.Id);
        }

        _answers.RemoveRange(0, count);
        AnswersContent -= hashes;
        Responses = Responses.Minus(usage);
        TrimAfterBurst();
        return (usage, hashes);
    }

    public void CopyAnswers(Span<Answer> destination) => CollectionsMarshal.AsSpan(_answers).CopyTo(destination);

    /// <summary>Gives memory back that only a burst of requests needed.</summary>
    private void TrimAfterBurst()
    {
        const int small = 16;
        if (_answers.Capacity > small && _answers.Count < _answers.Capacity / 4)
        {
            _answers.Capacity = _answers.Count * 2;
        }
    }

    /// <summary>Where the number stands, or would stand. Most often it is the highest.</summary>
    private int IndexOf(ulong number)
    {
        if (_answers.Count == 0 || HighestKept < number)
        {
            return _answers.Count;
        }

        int low = 0,
            high = _answers.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_answers[middle].Number < number)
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
/// <param name="Owner">The user who opened it, or 0. No other user can use or close it.</param>
internal readonly record struct SessionRow(ulong Id, long LastUsedMs, ulong LowestAwaited, ulong Owner) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Session);
        writer.UInt64(Id);
        writer.UInt64((ulong)LastUsedMs);
        writer.UInt64(LowestAwaited);
        writer.Var(Owner);
    }

    public static SessionRow Read(ref ByteReader reader)
    {
        var row = new SessionRow(reader.UInt64(), (long)reader.UInt64(), reader.UInt64(), reader.Var());
        if (row.Id == 0 || row.LastUsedMs < 0 || row.LowestAwaited == 0)
        {
            reader.Fail();
        }

        return row;
    }
}
