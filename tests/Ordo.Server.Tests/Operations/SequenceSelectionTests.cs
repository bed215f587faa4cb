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
