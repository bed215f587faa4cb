using Ordo.Cli.Bench;

namespace Ordo.Cli.Tests.Bench;

/// <summary>The benchmark detects missing and duplicate IDs, regardless of their arrival order.</summary>
public sealed class IdAndLatencyRecorderTests
{
    [Theory]
    [InlineData(1, null, new long[] { 3, 1, 2 })]
    [InlineData(1, null, new long[0])]
    [InlineData(10, null, new long[] { 21, 1, 11 })]
    [InlineData(1, "2 is missing before 3", new long[] { 3, 1, 4 })]
    [InlineData(1, "2 was issued twice", new long[] { 2, 1, 2, 3 })]
    [InlineData(1, "1 is missing before 2", new long[] { 2, 3 })]
    [InlineData(10, "11 is missing before 21", new long[] { 1, 21 })]
    public void Reports_missing_and_duplicate_ids(int step, string? expectedViolation, long[] numbers)
    {
        var recorder = CreateRecorder(numbers.Select(number => (number, TimeSpan.Zero)));
        Assert.Equal(expectedViolation, recorder.FindMissingOrDuplicateId(step));
    }

    [Fact]
    public void Reports_full_but_accepts_one_more_sample_per_caller()
    {
        var recorder = new IdAndLatencyRecorder(capacity: 2, callers: 2);
        Assert.True(recorder.Add(1, TimeSpan.Zero));
        Assert.False(recorder.Add(2, TimeSpan.Zero));
        Assert.False(recorder.Add(3, TimeSpan.Zero));
        Assert.Equal(3, recorder.Count);
        Assert.Null(recorder.FindMissingOrDuplicateId(1));
    }

    [Fact]
    public void Percentiles_cover_only_the_measured_range()
    {
        var samples = Enumerable
            .Range(1, 100)
            .Select(n => (number: (long)n, latency: TimeSpan.FromMilliseconds(101 - n)));
        var recorder = CreateRecorder([(0, TimeSpan.FromHours(1)), .. samples, (101, TimeSpan.FromHours(1))]);
        Assert.Equal((51, 100), recorder.ComputeLatencyPercentiles(1, 101));
        Assert.Equal((0, 0), recorder.ComputeLatencyPercentiles(1, 1));
    }

    private static IdAndLatencyRecorder CreateRecorder(IEnumerable<(long Number, TimeSpan Latency)> samples)
    {
        var recorder = new IdAndLatencyRecorder(capacity: 200, callers: 1);
        foreach (var (number, latency) in samples)
        {
            recorder.Add(number, latency);
        }

        return recorder;
    }
}
