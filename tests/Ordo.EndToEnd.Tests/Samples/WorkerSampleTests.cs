namespace Ordo.Samples.Tests;

/// <summary>Runs the Worker sample as a process, with an embedded member or an external cluster.</summary>
public sealed class WorkerSampleTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public async Task Prints_IDs_and_continues_after_a_restart()
    {
        for (var run = 0; run < 2; run++)
        {
            await using var worker = SampleAppProcess.Start(
                "Worker",
                _folder["worker"],
                "--Interval",
                "00:00:00.001",
                "--Count",
                "3"
            );
            for (var id = 1; id <= 3; id++)
            {
                Assert.Equal((3 * run) + id, await worker.WaitForPrintedNumberAsync("ticket"));
            }

            Assert.Equal(0, await worker.WaitForExitAsync());
        }
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Two_workers_on_one_cluster_print_each_ID_once()
    {
        var port = TestPortAllocator.AllocateTcp();
        await using var cluster = SampleAppProcess.StartWorkerAsCluster(_folder["cluster"], port);
        Assert.Equal(1, await cluster.WaitForPrintedNumberAsync("ticket"));
        string[] arguments = ["--Interval", "00:00:00.001", "--Count", "20", $"--Ordo:Endpoints:0=127.0.0.1:{port}"];
        await using var first = SampleAppProcess.Start("Worker", _folder["first"], arguments);
        await using var second = SampleAppProcess.Start("Worker", _folder["second"], arguments);
        var ids = await Task.WhenAll(ReadPrintedIdsAsync(first, 20), ReadPrintedIdsAsync(second, 20));
        Assert.Equal(Enumerable.Range(2, 40).Select(id => (long)id), ids.SelectMany(batch => batch).Order());
        Assert.Equal(0, await cluster.StopAsync());
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task Exits_with_an_error_when_the_sequence_is_exhausted()
    {
        var port = TestPortAllocator.AllocateTcp();
        await using var cluster = SampleAppProcess.StartWorkerAsCluster(_folder["cluster"], port);
        Assert.Equal(1, await cluster.WaitForPrintedNumberAsync("ticket"));
        await SampleAppProcess.RecreateSequenceWithOneIdLeftAsync(port, "tickets");
        await using var worker = SampleAppProcess.Start(
            "Worker",
            _folder["worker"],
            "--Interval",
            "00:00:00.001",
            $"--Ordo:Endpoints:0=127.0.0.1:{port}"
        );
        Assert.Equal(long.MaxValue, await worker.WaitForPrintedNumberAsync("ticket"));
        Assert.Equal(1, await worker.WaitForExitAsync());
        await worker.WaitForOutputLineAsync("cannot issue");
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<List<long>> ReadPrintedIdsAsync(SampleAppProcess worker, int count)
    {
        var ids = new List<long>();
        while (ids.Count < count)
        {
            ids.Add(await worker.WaitForPrintedNumberAsync("ticket"));
        }

        return ids;
    }
}
