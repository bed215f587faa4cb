namespace Ordo.StateMachine.Tests;

public sealed class TopicStartTests
{
    private readonly TopicDriver _topics = new();

    [Fact]
    public void Only_an_explicit_offset_can_start_before_the_retained_messages()
    {
        _topics.SetRetention(new TopicRetention(MaxMessages: 3));
        _topics.Publish("a", "b", "c", "d", "e");

        AssertStartsAt(1, new TopicStart.At(new(0, 1)));
        AssertStartsAt(3, TopicStart.Oldest);
        AssertStartsAt(3, new TopicStart.Since(long.MinValue));
        AssertStartsAt(3, new TopicStart.Last(long.MaxValue));
        AssertStartsAt(4, new TopicStart.Last(2));
        AssertStartsAt(6, new TopicStart.Last(0));
    }

    [Theory]
    [InlineData(new int[0])]
    [InlineData(new[] { 1, 3, 3, 3, 5, 8 })]
    [InlineData(new[] { 1, 7, 2, 3, 4, 3, 8, 5 })]
    [InlineData(new[] { 1, 2, int.MaxValue, 3, 4 })]
    [InlineData(new[] { 8, 6, 4, 2 })]
    public void Since_finds_the_first_match_even_if_timestamps_are_out_of_order(int[] times)
    {
        _topics.SetRetention(default);
        foreach (var time in times)
        {
            _topics.StateMachineDriver.WallClockMs = time;
            _topics.Publish("a");
        }

        Assert.All(Enumerable.Range(0, 10), since =>
            AssertStartsAt(1 + times.TakeWhile(time => time < since).Count(), new TopicStart.Since(since))
        );
    }

    [Fact]
    public void A_timestamp_far_in_the_future_does_not_affect_later_messages()
    {
        var nextYear = _topics.StateMachineDriver.ClusterTimeMs + (365 * StateMachineDriver.DayMs);
        foreach (var time in new long[] { 1, 2, nextYear, 4, 5, 6, 7, 8 })
        {
            _topics.StateMachineDriver.WallClockMs = time;
            _topics.Publish("a");
        }

        _topics.Apply(new TrimTopicCommand("t", 4));
        AssertStartsAt(7, new TopicStart.Since(7));
    }

    [Fact]
    public void A_missing_topic_is_read_from_its_oldest_message_unless_the_start_is_a_cursor()
    {
        var cursor = new TopicCursor(7, 3);

        Assert.Equal(default, _topics.State.Topics.Resolve("t", new TopicStart.Last(0)));
        Assert.Equal(cursor, _topics.State.Topics.Resolve("t", new TopicStart.At(cursor)));
    }

    private void AssertStartsAt(long offset, TopicStart start) =>
        Assert.Equal(new TopicCursor(_topics.TopicDescription.Id, offset), _topics.State.Topics.Resolve("t", start));
}
