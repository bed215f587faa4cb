using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Runtime;

public sealed class QuotaWatchTests
{
    [Fact]
    public void It_warns_once_at_80_percent_and_again_only_after_half_was_free()
    {
        var watch = new QuotaWatch(Resource.Keys);
        double[] used = [0.79, 0.8, 1, 0.6, 0.9, 0.5, 0.8];

        Assert.Equal([false, true, false, false, false, false, true], used.Select(watch.ShouldWarn));
    }
}
