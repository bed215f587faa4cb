using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Admission;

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
    public async Task Slow_step_throttles_only_flows_that_have_exceeded_their_allowance()
    {
        await RunAsync(_heavy, "before", costMs: 60_000);
        await RunAsync(_heavy, "before", costMs: 0);
        await _light.WaitForTurn();
        _order.Clear();

        _scheduler.OnStepEnded(TimeSpan.FromSeconds(1));
        var throttled = RunAsync(_heavy, "heavy", costMs: 1);
        for (var i = 0; i < 10; i++)
        {
            await RunAsync(_light, "light", costMs: 5);
        }

        Assert.DoesNotContain("heavy", _order);
        _clock.Advance(TimeSpan.FromMilliseconds(160));
        await throttled;
    }

    [Fact]
    public async Task Only_light_flows_run_while_all_workers_are_occupied()
    {
        var scheduler = new FairScheduler(maxWorkers: 1, _clock) { HasSpareWorker = true };
        var heavy = new Flow(scheduler, new FairPool(1));
        using var lightHasRun = new ManualResetEventSlim();
        var cancellation = TestContext.Current.CancellationToken;

        // The test occupies the only regular worker until the spare worker has run the light item.
        await heavy.WaitForTurn();
        var waiting = RunAsync(heavy, "heavy", costMs: 0);
        scheduler.Enqueue(new Flow(scheduler, new FairPool(1)), _ => lightHasRun.Set(), state: null);
        lightHasRun.Wait(cancellation);

        Assert.Empty(_order);
        await waiting;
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
        var reads = new ReadScheduler(_clock, wakeEventLoop: () => { });
        await _heavy.WaitForTurn();
        for (var i = 0; i < 100; i++)
        {
            reads.BindToCurrentFlow(new Read(() => Spend("heavy", costMs: 1))).OnReadReady(state);
        }

        await _light.WaitForTurn();
        reads.BindToCurrentFlow(new Read(() => Spend("light", costMs: 1))).OnReadReady(state);

        // The test occupies the only worker, so no flow can pick up results between these steps.
        reads.RunReads(state);
        reads.RunReads(state);
        reads.RunReads(state);
        Assert.Equal(["heavy", "heavy", "light"], _order);

        await _heavy.WaitForTurn();
        reads.RunReads(state);
        Assert.Equal(5, _order.Count);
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
