using System.Collections.Concurrent;
using Xunit.v3;

namespace Ordo.TestSupport;

/// <summary>
/// Runs the tests of one program, one <see cref="TestKind"/> after the other. As usual in xUnit, the tests of a
/// collection run one at a time, and each class is a collection unless it names another.
/// </summary>
internal sealed class IsolatingAssemblyRunner(TestSlots slots) : XunitTestAssemblyRunner
{
    protected override async ValueTask<RunSummary> RunTestCollections(
        XunitTestAssemblyRunnerContext ctxt,
        Exception? exception
    )
    {
        if (exception is not null)
        {
            return await base.RunTestCollections(ctxt, exception); // Reports the failure for every test.
        }

        var batchesByKind =
            from collection in OrderTestCollections(ctxt)
            from tests in collection.TestCases.GroupBy(test => TestClassification.Of(test.TestMethod).Kind)
            group new Batch(collection.Collection, [.. tests]) by tests.Key;

        var total = new RunSummary();
        foreach (var batches in batchesByKind.OrderBy(batches => batches.Key))
        {
            foreach (var summary in await RunBatchesAsync(ctxt, batches.Key, batches))
            {
                total.Aggregate(summary);
            }
        }

        return total;
    }

    private async Task<IEnumerable<RunSummary>> RunBatchesAsync(
        XunitTestAssemblyRunnerContext context,
        TestKind kind,
        IEnumerable<Batch> batches
    )
    {
        var summaries = new ConcurrentQueue<RunSummary>();
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = GetParallelism(context, kind),
            CancellationToken = context.CancellationTokenSource.Token,
        };
        try
        {
            // Each real-time batch needs its own slot. The other kinds take all slots, once for all their batches.
            var isRealTime = kind == TestKind.RealTime;
            using var allSlots = isRealTime ? null : await slots.AcquireAsync(kind, options.CancellationToken);

            // Large batches start first, so that the run does not end with one of them running alone.
            var largestFirst = batches.OrderByDescending(batch => batch.Tests.Count);
            await Parallel.ForEachAsync(largestFirst, options, async (batch, cancellationToken) =>
            {
                using var slot = isRealTime ? await slots.AcquireAsync(kind, cancellationToken) : null;
                summaries.Enqueue(await RunTestCollection(context, batch.Collection, batch.Tests));
            });
        }
        catch (OperationCanceledException) when (options.CancellationToken.IsCancellationRequested)
        {
            // The run was canceled, for example by --stop-on-fail. The tests that have run are still reported.
        }

        return summaries;
    }

    private int GetParallelism(XunitTestAssemblyRunnerContext context, TestKind kind)
    {
        if (context.DisableParallelization || kind == TestKind.Exclusive)
        {
            return 1;
        }

        return kind == TestKind.RealTime ? slots.Count : context.MaxParallelThreads;
    }

    /// <summary>The tests of one kind in one collection.</summary>
    private sealed record Batch(IXunitTestCollection Collection, IReadOnlyCollection<IXunitTestCase> Tests);
}
