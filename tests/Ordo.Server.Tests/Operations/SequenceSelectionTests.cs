using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Server.Features;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Operations;

public sealed class SequenceSelectionTests
{
    private const long HourMs = TimeSpan.MillisecondsPerHour;
    private const long StartMs = 500_000 * HourMs;

    [Fact]
    public async Task Cluster_time_that_stays_behind_is_refreshed_once_a_minute()
    {
        var clock = new TestClock(DateTimeOffset.FromUnixTimeMilliseconds(StartMs));
        var commandCount = 0;
        var refresher = new ClusterTimeRefresher(_ => Task.FromResult(++commandCount), clock);

        for (var second = 0; second <= 150; second += 5)
        {
            await refresher.RefreshAsync(StartMs);
            clock.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.Equal(2, commandCount); // After 65 and 125 seconds.
    }

    [Fact]
    public void Deleted_sequence_without_a_safe_next_ID_gets_no_advice_to_purge_it()
    {
        var result = CommandResult.FromStatus(CommandStatus.SequenceNotFound, new DeletedSequence(NextId: null));

        var error = CommandErrors.FromResult(result, new NextIdsCommand("a", CreateIfMissing: false));

        Assert.EndsWith(
            "was deleted. 'ordo seq get a' says whether it can continue.",
            error.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData((3 * HourMs) - 1, false)]
    [InlineData(3 * HourMs, true)]
    public void Unused_time_counts_from_the_end_of_the_hour_of_the_last_use(long elapsedMs, bool isSelected)
    {
        var state = new OrdoState();
        Apply(new NextIdsCommand("a"), StartMs + HourMs - 1);
        Apply(new SweepLocksCommand(), StartMs + elapsedMs);
        var request = new ListSequencesRequest { UnusedFor = ProtobufTime.ToDuration(2 * HourMs) };

        Assert.Equal(isSelected, SequenceSelection.Matches(request, SequenceMapper.ToListItem("a", state), state));

        void Apply(Command command, long clusterTimeMs)
        {
            var writer = new ByteWriter();
            var origin = new Origin(new MemberId(1), Incarnation: 1, CommandNumber: state.Position + 1);
            CommandCodec.Encode(writer, origin, clusterTimeMs, sessionRequestId: null, command);
            state.Apply(writer.WrittenSpan);
        }
    }
}
