using System.Globalization;
using Ordo.Client;
using Ordo.EndToEnd.Tests.Clients;
using Ordo.EndToEnd.Tests.Failover;

namespace Ordo.EndToEnd.Tests.Upgrades;

/// <summary>
/// Requests plain IDs, keyed IDs and document numbers with the .NET, Python and TypeScript clients of the previous
/// release. The current .NET client takes part too, with enough callers that it merges their calls.
/// </summary>
internal sealed class BaselineClientLoad : IAsyncDisposable
{
    private const int CallsPerStep = 20;

    private readonly OrdoClient _current;
    private readonly List<ClientDriver> _idDrivers;
    private readonly List<ClientDriver> _numberDrivers;
    private IdLoad? _ids;
    private IdLoad? _numbers;
    private long _idCount;
    private long _numberCount;

    public BaselineClientLoad(MixedCluster cluster)
    {
        Python.RequirePackages("httpx");
        var endpoints = cluster.ConnectionString.Split(',');
        _current = new OrdoClient(
            new OrdoClientOptions { Endpoints = [.. endpoints], Timeout = Eventually.DefaultTimeout }
        );
        _idDrivers = StartDrivers(cluster, pythonMode: "sync");
        _numberDrivers = StartDrivers(cluster, pythonMode: "asyncio");
    }

    private IEnumerable<ClientDriver> Drivers => _idDrivers.Concat(_numberDrivers);

    public async Task ConnectAsync(MixedCluster cluster)
    {
        var options = new SequenceOptions { Format = "INV-{yyyy}-{id}", Period = NumberPeriod.Year };
        await _current.GetSequence("invoices").CreateAsync(options);
        await Task.WhenAll(Drivers.Select(driver => driver.ConnectAsync(cluster.ConnectionString)));
    }

    /// <summary>
    /// Runs steps under load. Then asserts that no call has failed, and that each sequence has continued without a
    /// duplicate or a gap.
    /// </summary>
    public async Task RunAsync(params IReadOnlyList<Func<Task>> steps)
    {
        Func<ValueTask<long>> current = () => _current.GetSequence("orders").NextAsync();
        _ids = new IdLoad([.. _idDrivers.Select(CreateIdCaller), .. Enumerable.Repeat(current, 4)]);
        _numbers = new IdLoad([.. _numberDrivers.Select(CreateNumberCaller)]);
        foreach (var step in steps)
        {
            await Task.WhenAll(_ids.WaitForCallsAsync(CallsPerStep), _numbers.WaitForCallsAsync(CallsPerStep));
            await step();
        }

        await Task.WhenAll(_ids.WaitForCallsAsync(CallsPerStep), _numbers.WaitForCallsAsync(CallsPerStep));
        await Task.WhenAll(_ids.StopAndCheckAsync(_idCount + 1), _numbers.StopAndCheckAsync(_numberCount + 1));
        _idCount += _ids.IdCount;
        _numberCount += _numbers.IdCount;
        Assert.Equal(++_idCount, await current());
        Assert.Equal(_numberCount, await _current.GetSequence("invoices").ListEntriesAsync().CountAsync());
    }

    public async ValueTask DisposeAsync()
    {
        _ids?.Dispose();
        _numbers?.Dispose();
        await TestChildProcess.DisposeAllAsync(Drivers.Select(driver => driver.Process));
        await _current.DisposeAsync();
    }

    private static List<ClientDriver> StartDrivers(MixedCluster cluster, string pythonMode)
    {
        var (build, folder) = (cluster.Baseline, cluster.Members.WorkingDirectory);
        return
        [
            new("dotnet", TestChildProcess.Start(folder, build.DotNetDriverPath, [])),
            new("python", TestChildProcess.Start(folder, Python.InterpreterPath, [build.PythonDriverPath, pythonMode])),
            new("typescript", TestChildProcess.Start(folder, "node", [build.NodeDriverPath])),
        ];
    }

    /// <summary>Every second call has an idempotency key.</summary>
    private static Func<ValueTask<long>> CreateIdCaller(ClientDriver driver)
    {
        var hasKey = false;
        return async () =>
        {
            hasKey = !hasKey;
            var id = await driver.RunAsync(hasKey ? $"id orders {Guid.NewGuid():N}" : "id orders");
            return long.Parse(id, CultureInfo.InvariantCulture);
        };
    }

    private static Func<ValueTask<long>> CreateNumberCaller(ClientDriver driver) =>
        async () =>
        {
            var fields = (await driver.RunAsync("number invoices 2026-12-31 NAME")).Split(' ');
            Assert.Equal([$"INV-2026-{fields[1]}", fields[1], "2026-12-31"], fields);
            return long.Parse(fields[1], CultureInfo.InvariantCulture);
        };
}
