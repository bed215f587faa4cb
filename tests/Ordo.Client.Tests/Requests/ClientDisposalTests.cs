using Microsoft.Extensions.DependencyInjection;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Requests;

/// <summary>
/// Disposing a client ends all its calls promptly with the documented exceptions, and closes its connections.
/// </summary>
public sealed class ClientDisposalTests
{
    [Fact]
    public async Task Calls_after_disposal_return_faulted_tasks()
    {
        await using var harness = await ClientHarness.StartAsync();
        var orders = harness.Client.GetSequence("orders");
        await orders.NextAsync();
        await harness.Client.DisposeAsync();
        var singleCall = orders.NextAsync();
        var rangeCall = orders.NextRangeAsync(3);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await singleCall);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await rangeCall);
        Task[] calls =
        [
            orders.GetAsync(),
            orders.GetIdempotencyKeyAsync("k"),
            orders.CreateAsync(),
            orders.DeleteAsync(),
            harness.Client.GetClusterAsync(TestContext.Current.CancellationToken),
        ];
        foreach (var call in calls)
        {
            await Assert.ThrowsAsync<ObjectDisposedException>(() => call.WaitAsync(Eventually.DefaultTimeout));
        }
    }

    [Fact]
    public async Task Already_canceled_token_returns_a_canceled_task()
    {
        await using var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions());
        var token = new CancellationToken(canceled: true);
        var call = client.GetSequence("orders").NextAsync(token);
        var canceled = await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await call);
        Assert.Equal(token, canceled.CancellationToken);
    }

    [Fact]
    public async Task Disposal_fails_in_flight_reads_and_writes()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var received = new CountdownEvent(2);
        var bothReceived = new TaskCompletionSource();
        var gate = new TaskCompletionSource();
        member.BeforeUnaryCallHook = method =>
            method is "GetSequence" or "CreateSequence" ? gate.Task : Task.CompletedTask;
        member.OnUnaryCallReceived = method =>
        {
            if (method is "GetSequence" or "CreateSequence" && received.Signal())
            {
                bothReceived.SetResult();
            }
        };
        var orders = harness.Client.GetSequence("orders");
        var read = orders.GetAsync();
        var write = orders.CreateAsync();
        var queuedWrite = orders.DeleteAsync(); // This call is queued behind the previous write.
        await bothReceived.Task;
        await harness.Client.DisposeAsync().AsTask().WaitAsync(Eventually.DefaultTimeout);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => read.WaitAsync(Eventually.DefaultTimeout));
        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => write.WaitAsync(Eventually.DefaultTimeout));
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => queuedWrite.WaitAsync(Eventually.DefaultTimeout));
        gate.SetResult();
        await Wait.UntilTrueAsync(() => member.OpenConnectionCount == 0);
    }

    [Fact]
    public async Task Synchronous_disposal_while_connecting_leaks_no_connection()
    {
        var random = new Random(TestSeed.Get());
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        for (var round = 0; round < 50; round++)
        {
            var received = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            member.OnUnaryCallReceived = _ => received.TrySetResult();
            var client = ClientHarness.CreateClient(ClientHarness.CreateClientOptions(members: member));
            var call = client.GetSequence("orders").NextAsync().AsTask();
            await received.Task;
            Thread.SpinWait(random.Next(10_000));
            client.Dispose();
            await ((Task)call)
                .WaitAsync(Eventually.DefaultTimeout)
                .ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
            Assert.True(call.IsCompleted);
        }

        await Wait.UntilTrueAsync(() => member.OpenConnectionCount == 0);
    }

    [Fact]
    public async Task Disposal_aborts_a_pending_connection()
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        var received = new TaskCompletionSource();
        member.OnUnaryCallReceived = _ => received.TrySetResult();
        var gate = new TaskCompletionSource();
        member.BeforeUnaryCallHook = _ => gate.Task;
        var options = ClientHarness.CreateClientOptions(members: member);
        var client = ClientHarness.CreateClient(options);
        var call = client.GetSequence("orders").NextAsync().AsTask();
        var read = client.GetSequence("orders").GetAsync();
        await received.Task;
        await client.DisposeAsync().AsTask().WaitAsync(Eventually.DefaultTimeout);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => call);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => read);
        gate.SetResult();
        await Wait.UntilTrueAsync(() => member.OpenConnectionCount == 0);
    }

    [Fact]
    [Kind(TestKind.RealTime)] // The registered client uses the system clock.
    public async Task Synchronous_container_disposal_disposes_the_client()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        IOrdoClient client;
        var received = new TaskCompletionSource();
        Task<long> call;
        using (
            var provider = new ServiceCollection()
                .AddOrdoClient(options => options.Endpoints.Add(member.Address))
                .BuildServiceProvider()
        )
        {
            client = provider.GetRequiredService<IOrdoClient>();
            Assert.Equal(1, await client.GetSequence("orders").NextAsync());
            member.NextIdHandlingSelector = _ => NextIdRequestHandling.Drop;
            member.OnNextIdRequestReceived = _ => received.TrySetResult();
            call = client.GetSequence("orders").NextAsync().AsTask();
            await received.Task;
        }

        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => call);
        await Assert.ThrowsAsync<ObjectDisposedException>(async () => await client.GetSequence("orders").NextAsync());
        await Wait.UntilTrueAsync(() => member.OpenConnectionCount == 0);
        await client.DisposeAsync();
    }
}
