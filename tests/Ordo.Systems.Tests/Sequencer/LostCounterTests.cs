using Ordo.CommandLine;
using Ordo.Systems.Sequencer;
using Ordo.Systems.Sequencer.Core;

namespace Ordo.Systems.Tests.Sequencer;

public sealed class LostCounterTests
{
    [Fact]
    public void A_sequencer_without_a_counter_needs_every_server_that_has_IDs()
    {
        using var folder = new TemporaryFolder();
        var directory = new SequencerDataDirectory(folder.Path);
        using (var server = directory.OpenServer(7000, out _))
        {
            server.WriteBatch([LastIdRecord.Encode(20)], replacesRecords: true);
        }

        Assert.Throws<CommandException>(() => directory.OpenSequencer([8000], areAllServersRunning: true, out _));
        directory.OpenSequencer([7000], areAllServersRunning: true, out _).Dispose();
    }
}
