using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Runtime;

public sealed class QuotaMonitorTests
{
    [Fact]
    public void Warns_at_80_percent_and_again_only_after_dropping_to_half()
    {
        var monitor = new QuotaMonitor(QuotaResource.Keys);
        double[] used = [0.79, 0.8, 1, 0.6, 0.9, 0.5, 0.8];

        Assert.Equal([false, true, false, false, false, false, true], used.Select(monitor.ShouldWarn));
    }
}
