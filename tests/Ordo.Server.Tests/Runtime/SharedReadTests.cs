using System.Threading.Channels;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

public sealed class SharedReadTests
{
    [Fact]
    public async Task Callers_during_the_pause_share_the_read_after_it()
    {
        var readCount = 0;
        var pause = new TaskCompletionSource();
        var shared = new SharedRead<int>(() => Task.FromResult(++readCount), () => pause.Task);
        Assert.Equal(1, await shared.ReadAsync());

        Task<int>[] waiting = [shared.ReadAsync(), shared.ReadAsync()];
        Assert.DoesNotContain(waiting, read => read.IsCompleted);
        pause.SetResult();

        Assert.All(await Task.WhenAll(waiting), result => Assert.Equal(2, result));
    }

    [Fact]
    public async Task Callers_that_arrive_during_a_read_share_the_next_one()
    {
        var startedReads = Channel.CreateUnbounded<TaskCompletionSource<int>>();
        var shared = new SharedRead<int>(() =>
        {
            var read = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
            startedReads.Writer.TryWrite(read);
            return read.Task;
        });
        var early = shared.ReadAsync();
        var firstRead = await startedReads.Reader.ReadAsync(TestContext.Current.CancellationToken);

        var late = shared.ReadAsync();
        Assert.NotSame(early, late);
        Assert.Same(late, shared.ReadAsync());

        firstRead.SetResult(1);
        var secondRead = await startedReads.Reader.ReadAsync(TestContext.Current.CancellationToken);
        secondRead.SetResult(2);
        Assert.Equal((1, 2), (await early, await late));
    }

    [Fact]
    public async Task A_failed_read_does_not_fail_the_next_one()
    {
        var results = new Queue<Task<int>>([Task.FromException<int>(new IOException()), Task.FromResult(2)]);
        var shared = new SharedRead<int>(results.Dequeue);

        await Assert.ThrowsAsync<IOException>(shared.ReadAsync);

        Assert.Equal(2, await shared.ReadAsync());
    }
}
