using System.Collections.Concurrent;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

public sealed class LongPollInvokerTests
{
    [Fact]
    public async Task Waiter_at_the_front_of_a_long_queue_gets_a_slot_even_if_requests_overtake_each_other()
    {
        const int waiterCount = 1100;
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions());
        var requestsInFlight = new ConcurrentStack<TaskCompletionSource<int>>();
        using var requestSent = new SemaphoreSlim(0);
        var joins = Enumerable
            .Range(0, waiterCount)
            .Select(_ => client.LongPollInvoker.JoinQueueAsync(SendAsync, CancellationToken.None).AsTask())
            .ToList();

        // The request that was sent last always arrives first. Its reply is its position in the queue.
        for (var position = 0; position < waiterCount; position++)
        {
            Assert.True(await requestSent.WaitAsync(Eventually.DefaultTimeout));
            Assert.True(requestsInFlight.TryPop(out var request));
            request.SetResult(position);
        }

        foreach (var (_, slot) in (await Task.WhenAll(joins)).OrderBy(waiter => waiter.Reply))
        {
            await slot.Granted.WaitAsync(Eventually.DefaultTimeout);
            slot.Dispose();
        }

        ValueTask<int> SendAsync()
        {
            var request = new TaskCompletionSource<int>();
            requestsInFlight.Push(request);
            requestSent.Release();
            return new ValueTask<int>(request.Task);
        }
    }
}
