using Ordo.Cli.Commands;

namespace Ordo.Cli.Tests.Commands;

public sealed class SequenceErrorListTests
{
    [Fact]
    public void Common_cause_is_counted_and_rare_ones_follow_in_full()
    {
        var unknown = Enumerable.Range(1, 10_000).Select(n => ($"t{n}", $"Line {n}: There is no sequence 't{n}'."));
        var invalid = Enumerable.Range(1, 5).Select(n => ("bills", $"Line {n}: Invalid number 'x'.")).ToList();

        var lines = SequenceErrorList.Format(invalid.Concat(unknown));

        Assert.Equal(
            [
                "t1: Line 1: There is no sequence 't1'.",
                "9,999 more sequences have the same error, such as t2, t3, t4.",
                .. invalid.Select(error => $"bills: {error.Item2}"),
            ],
            lines
        );
    }
}
