using Ordo.Cli.Commands;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests;

public sealed class RestoreFenceReleaseOptionsTests
{
    [Fact]
    public void Digits_are_an_ID_only_if_the_sequence_has_no_format()
    {
        var onePeriod = new ReleaseFenceCommand("a") { LastUsedNumbers = ["261"] };
        var twoPeriods = onePeriod with { LastUsedNumbers = ["261", "271"] };

        Assert.Equal(261, RestoreFenceReleaseOptions.ResolveId(onePeriod, hasFormat: false).LastUsedId);
        Assert.Same(onePeriod, RestoreFenceReleaseOptions.ResolveId(onePeriod, hasFormat: true));
        Assert.Same(twoPeriods, RestoreFenceReleaseOptions.ResolveId(twoPeriods, hasFormat: true));
    }
}
