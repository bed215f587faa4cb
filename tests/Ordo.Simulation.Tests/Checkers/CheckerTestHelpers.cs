using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Checkers;

/// <summary>Builds histories for the checker tests.</summary>
internal static class CheckerTestHelpers
{
    public static MemberId Member1Id { get; } = new(1);

    public static MemberId Member2Id { get; } = new(2);

    public static MemberId Member3Id { get; } = new(3);

    public static IReadOnlyList<MemberId> ThreeMemberIds { get; } = [Member1Id, Member2Id, Member3Id];

    public static RaftEntry CreateRaftEntry(long index, long term, byte content = 0) =>
        new(new LogIndex(index), new Term(term), EntryKind.Command, new[] { content });

    /// <summary>
    /// Creates the record of an applied command and its result. The default result contains the IDs or offsets from
    /// <paramref name="first"/> to <paramref name="last"/>.
    /// </summary>
    public static CommandExecution CreateCommandExecution(
        ulong position,
        Command command,
        long first = 0,
        long last = 0,
        CommandResult? result = null,
        ulong commandNumber = 0,
        SessionRequestId? sessionRequestId = null
    ) =>
        new(
            position,
            new CommandEnvelope(
                new Origin(Member1Id, 1, commandNumber == 0 ? position : commandNumber),
                0,
                sessionRequestId,
                command
            ),
            result ?? (command is PublishCommand ? CreateOffsetsResult(first, last) : CreateIdsResult(first, last))
        );

    public static CommandResult CreateIdsResult(long first, long last, long step = 1) =>
        CommandResult.Ok(new IssuedIds(first, last, step));

    public static CommandResult CreateOffsetsResult(long first, long last) =>
        CommandResult.Ok(new PublishedOffsets(first, last));

    /// <summary>Asserts that the named checker reports a violation.</summary>
    public static void AssertViolation(string checker, Action action) =>
        Assert.Equal(checker, Assert.Throws<InvariantViolationException>(action).CheckerName);
}
