using Ordo.Client;
using Ordo.Testing;

namespace Ordo.Server.Tests.Topics;

[Kind(TestKind.RealTime)]
public sealed class TopicStartTests : IAsyncLifetime
{
    private OrdoTestMember _member = null!;

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    private ITopic News => _member.Client.GetTopic("news");

    public async ValueTask InitializeAsync()
    {
        _member = await OrdoTestMember.StartAsync();
        for (var minute = 0; minute < 3; minute++)
        {
            await News.PublishAsync("old", cancellationToken: TestToken);
            _member.AdvanceTime(TimeSpan.FromMinutes(1));
        }
    }

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Theory]
    [InlineData(1, 3)]
    [InlineData(long.MaxValue, 1)]
    public Task Last_starts_with_the_newest_messages(long count, long offset) =>
        AssertStartsAtAsync(TopicStart.Last(count), offset);

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(60, 2)]
    [InlineData(61, 3)]
    public Task Since_starts_at_the_first_message_that_is_not_older(int seconds, long offset) =>
        AssertStartsAtAsync(TopicStart.Since(OrdoTestOptions.DefaultStartTime.AddSeconds(seconds)), offset);

    [Fact]
    public async Task End_delivers_only_new_messages()
    {
        var page = await News.ReadAsync(TopicStart.End, cancellationToken: TestToken);
        Assert.Equal((0, 4), (page.Messages.Count, page.NextCursor.Offset));

        var first = News.WatchAsync(TopicStart.End, cancellationToken: TestToken).FirstAsync(TestToken).AsTask();
        await Eventually.TrueAsync("the subscription gets a message", async () =>
        {
            await News.PublishAsync("new", cancellationToken: TestToken);
            return first.IsCompleted;
        });
        Assert.Equal("new", (await first).Text);
    }

    private async Task AssertStartsAtAsync(TopicStart start, long offset)
    {
        Assert.Equal(offset, (await News.ReadAsync(start, cancellationToken: TestToken)).Messages[0].Offset);
        Assert.Equal(offset, (await News.WatchAsync(start, cancellationToken: TestToken).FirstAsync(TestToken)).Offset);
        Assert.Equal(offset, (await News.GetConsumer("c").CreateAsync(start, TestToken)).NextOffset);
    }
}
