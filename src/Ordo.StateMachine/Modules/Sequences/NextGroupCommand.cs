using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Several requests for one number each, from the same sequence.</summary>
/// <remarks>
/// <para>
/// Each request has the effect and the result that it would have on its own, in this order. The requests share one log
/// position, one permission check and one stored response. A group has no kind of its own, because a single
/// request is encoded as a group of one.
/// </para>
/// <para>
/// The payload is <see cref="GroupResults"/>. Neighbors that receive consecutive numbers share one result with all of
/// their IDs, which is called a <em>run</em>. Every other result belongs to one request.
/// </para>
/// </remarks>
/// <param name="Requests">
/// Either <see cref="NextIdsCommand"/> or <see cref="IssueNumbersCommand"/> objects. All have an idempotency key, or
/// none has one.
/// </param>
public sealed record NextGroupCommand(IReadOnlyList<Command> Requests) : Command
{
    /// <summary>The most requests of a group. The history looks up this many keys in one call.</summary>
    public const int MaxRequests = 64;

    public override string TargetName => Requests is [var first, ..] ? first.TargetName : "";

    public override bool FitsInBatch => Requests.Count <= BatchCommand.MaxRecordsPerItem;

    /// <summary>Returns how many requests one of the <see cref="GroupResults"/> answers.</summary>
    public static int CountRequests(in CommandResult result) =>
        result is { Status: CommandStatus.Ok, Payload: IssuedIds ids }
            ? (int)((ids.LastId - ids.FirstId) / ids.Step) + 1
            : 1;

    /// <summary>Divides the runs, so that there is one result for each request.</summary>
    public static IEnumerable<CommandResult> SplitRuns(GroupResults group) =>
        group.Results.SelectMany(static result =>
            Enumerable.Range(0, CountRequests(result)).Select(index => SelectFromRun(result, index))
        );

    public override string? Validate()
    {
        if (Requests.Count is < 2 or > MaxRequests)
        {
            return $"A group must have 2 to {MaxRequests} requests.";
        }

        var first = Requests[0];
        foreach (var request in Requests)
        {
            if (
                request is not INumberCommand { Count: 1 } number
                || (request.GetDefinition(), request.TargetName) != (first.GetDefinition(), first.TargetName)
                || (number.IdempotencyKey is null) != (((INumberCommand)first).IdempotencyKey is null)
                || (Fence ?? request.Fence) is not null
            )
            {
                return "Each request of a group must be for one number of the same sequence, without a fence. Either "
                    + "all or none of them have a date, and either all or none have an idempotency key.";
            }

            if (request.Validate() is { } error)
            {
                return error;
            }
        }

        return null;
    }

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        Requests.Cast<INumberCommand>().Select(static request => request.IdempotencyKey).ToArray()
            is [not null, ..] keys
            ? [("keys", string.Join(' ', keys))]
            : [("count", (long)Requests.Count)];

    public override long EstimateWork(IStateView state) => Requests.Count * Requests[0].EstimateWork(state);

    /// <remarks>An empty group is invalid, but its permission is checked before it is validated.</remarks>
    internal override CommandDefinition GetDefinition() =>
        Requests is [var first, ..] ? first.GetDefinition() : NextIdsCommand.Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteByte((byte)Requests.Count);
        foreach (var request in Requests)
        {
            ((INumberCommand)request).WriteRequest(writer);
        }
    }

    /// <summary>Writes the fields of a command that has only one request.</summary>
    internal static void WriteSingle(ByteWriter writer, INumberCommand request)
    {
        writer.WriteByte(1);
        request.WriteRequest(writer);
    }

    private static CommandResult SelectFromRun(in CommandResult result, int index)
    {
        if (result is not { Status: CommandStatus.Ok, Payload: IssuedIds ids })
        {
            return result;
        }

        var id = ids.FirstId + (index * ids.Step);
        return result with { Payload = ids with { FirstId = id, LastId = id } };
    }
}

/// <summary>A command that can be part of a <see cref="NextGroupCommand"/>.</summary>
internal interface INumberCommand
{
    int Count { get; }

    string? IdempotencyKey { get; }

    /// <summary>Writes what <see cref="INumberRequest{TSelf}.Read"/> reads.</summary>
    void WriteRequest(ByteWriter writer);
}
