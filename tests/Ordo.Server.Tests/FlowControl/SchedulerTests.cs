using Ordo.Replication;
using Ordo.Server.FlowControl;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.FlowControl;

public sealed class SchedulerTests
{
    private readonly TestClock _clock = new();
    private readonly List<string> _order = [];
    private readonly FairScheduler _scheduler;
    private readonly Flow _heavy;
    private readonly Flow _light;

    public SchedulerTests()
    {
        _scheduler = new FairScheduler(maxWorkers: 1, _clock);
        _heavy = new Flow(_scheduler, new FairPool(1));
        _light = new Flow(_scheduler, new FairPool(1));
    }

    [Fact]
    public async Task Cheap_requests_overtake_a_backlog_of_expensive_ones()
    {
        // The test occupies the only worker while it queues the requests.
        await _light.WaitForTurn();
        var backlog = Enumerable.Range(0, 100).Select(_ => RunAsync(_heavy, "heavy", costMs: 50)).ToList();
        var requests = Enumerable.Range(0, 20).Select(_ => RunAsync(_light, "light", costMs: 1)).ToList();

        await Task.WhenAll(backlog.Concat(requests));

        Assert.Equal(20, _order.LastIndexOf("light"));
    }

    [Fact]
    public async Task Debt_counts_like_measured_time()
    {
        await _light.WaitForTurn();
        _heavy.AddDebt(TimeSpan.FromMilliseconds(50));
        var backlog = Enumerable.Range(0, 100).Select(_ => RunAsync(_heavy, "heavy", costMs: 0)).ToList();
        var requests = Enumerable.Range(0, 20).Select(_ => RunAsync(_light, "light", costMs: 1)).ToList();

        await Task.WhenAll(backlog.Concat(requests));

        Assert.Equal(20, _order.LastIndexOf("light"));
    }

    [Fact]
    public async Task An_idle_flow_saves_up_no_time()
    {
        for (var i = 0; i < 100; i++)
        {
            await RunAsync(_light, "earlier", costMs: 10);
        }

        await _light.WaitForTurn();
        _order.Clear();
        var backlog = Enumerable.Range(0, 100).Select(_ => RunAsync(_heavy, "heavy", costMs: 10)).ToList();

        await Task.WhenAll([.. backlog, RunAsync(_light, "light", costMs: 10)]);

        Assert.InRange(_order.IndexOf("light"), 0, 1);
    }

    [Fact]
    public async Task A_step_runs_few_reads_and_a_flow_gets_no_more_until_it_has_picked_them_up()
    {
        var state = new OrdoState();
        var reads = new ReadScheduler(_clock, heapBytes: long.MaxValue, wakeEventLoop: () => { });
        await _heavy.WaitForTurn();
        for (var i = 0; i < 100; i++)
        {
            reads.BindToCurrentFlow(new Read(() => Spend("heavy", costMs: 1))).OnReadReady(state);
        }

        await _light.WaitForTurn();
        reads.BindToCurrentFlow(new Read(() => Spend("light", costMs: 1))).OnReadReady(state);

        // The test occupies the only worker, so no flow can pick up results between these steps.
        reads.RunReads(state, new MemberEffects());
        reads.RunReads(state, new MemberEffects());
        reads.RunReads(state, new MemberEffects());
        Assert.Equal(["heavy", "heavy", "light"], _order);

        await _heavy.WaitForTurn();
        reads.RunReads(state, new MemberEffects());
        Assert.Equal(5, _order.Count);
    }

    [Fact]
    public async Task Flow_rests_after_reads_that_allocate_much_and_other_flows_do_not()
    {
        const int Mib = 1024 * 1024;
        var state = new OrdoState();
        var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reads = new ReadScheduler(_clock, heapBytes: 400 * Mib, () => woken.TrySetResult());
        await RunReadAsync(_heavy, () => GC.KeepAlive(new byte[10 * Mib]));

        // 10 MiB are the allowance of 50 ms.
        _clock.Advance(TimeSpan.FromMilliseconds(49));
        await RunReadAsync(_heavy, () => _order.Add("heavy"));
        await RunReadAsync(_light, () => _order.Add("light"));
        Assert.Equal(["light"], _order);

        _clock.Advance(TimeSpan.FromMilliseconds(2));
        await woken.Task.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
        reads.RunReads(state, new MemberEffects());
        Assert.Equal(["light", "heavy"], _order);

        async Task RunReadAsync(Flow flow, Action read)
        {
            await flow.WaitForTurn();
            reads.BindToCurrentFlow(new Read(read)).OnReadReady(state);
            reads.RunReads(state, new MemberEffects());
            await flow.WaitForTurn();
        }
    }

    private async Task RunAsync(Flow flow, string name, int costMs)
    {
        await flow.WaitForTurn();
        Spend(name, costMs);
    }

    private void Spend(string name, int costMs)
    {
        _order.Add(name);
        _clock.Advance(TimeSpan.FromMilliseconds(costMs));
    }

    private sealed class Read(Action run) : IStateReadCallback
    {
        public void OnReadReady(IStateView state) => run();

        public void OnFailed(in Failure failure) => Assert.Fail(failure.Reason);
    }
}
