using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Shared.Hosting;

public sealed class RejectionLogTests
{
    [Fact]
    public void Flood_prints_one_line_in_five_seconds_and_hides_no_other_cause()
    {
        List<string> lines = [];
        var clock = new TestClock();
        var log = new RejectionLog(lines.Add, clock);

        for (var i = 0; i < 1000; i++)
        {
            log.Report($"Client {i}.", $"It has {i} bytes.");
        }

        log.Report("Client\n0.", "It is empty.");
        clock.Advance(TimeSpan.FromSeconds(5));
        log.Report("Client 1.", "It has 1 bytes.");

        Assert.Equal(["Client 0. It has 0 bytes.", "Client 0. It is empty.", "Client 1. It has 1 bytes."], lines);
    }
}
