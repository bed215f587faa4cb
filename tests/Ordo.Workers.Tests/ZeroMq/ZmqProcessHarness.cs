using Ordo.Workers.Tests.EndToEnd;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Tests.ZeroMq;

/// <summary>
/// Four free ports, and processes of ours and of Python around them. The tests skip where libzmq is not to be had.
/// </summary>
internal sealed class ZmqProcessHarness : IAsyncDisposable
{
    /// <summary>
    /// How often a line is repeated: a publisher knows nobody until the subscriber's word has reached it, and nothing
    /// tells when that is.
    /// </summary>
    private static readonly TimeSpan ResendInterval = TimeSpan.FromMilliseconds(100);

    private readonly string[] _ports = [.. Enumerable.Range(0, 4).Select(_ => $"{FreePorts.AllocateTcp()}")];
    private readonly List<TestProcess> _processes = [];

    public ZmqProcessHarness() =>
        Prerequisite.Require(Record.Exception(LibzmqLoader.EnsureLoaded) is null, "the package libzmq5");

    /// <summary>Starts <c>ordo work zmq …</c> with the ports that the role takes.</summary>
    public TestProcess StartOrdoProcess(string role, params string[] options) =>
        TrackProcess(WorkCommandRunner.Start(["zmq", role, .. GetPorts(role), .. options]));

    /// <summary>Starts our broker and waits until it listens.</summary>
    public async Task<TestProcess> StartBrokerAsync(params string[] options)
    {
        var broker = StartOrdoProcess("broker", options);
        await broker.WaitForErrorLineAsync(line => line.Contains("listens", StringComparison.Ordinal));
        return broker;
    }

    /// <summary>Starts a role of the peer.</summary>
    public TestProcess StartPythonPeer(string role) =>
        TrackProcess(Python.StartScript("ZeroMq/zmq_peer.py", ["zmq"], [role, .. GetPorts(role)]));

    /// <summary>Types a line again and again until another one is shown.</summary>
    public static async Task SendUntilOutputAsync(
        TestProcess client,
        string line,
        string expectedOutput,
        TestProcess? outputSource = null
    )
    {
        var outputTask = (outputSource ?? client).WaitForOutputLineAsync(text => text == expectedOutput);
        using var timer = new PeriodicTimer(ResendInterval);
        do
        {
            await client.WriteInputLineAsync(line);
        } while (
            await Task.WhenAny(outputTask, timer.WaitForNextTickAsync(TestContext.Current.CancellationToken).AsTask())
            != outputTask
        );
        await outputTask;
    }

    /// <summary>Types a line and waits for another one.</summary>
    public static async Task SendAndExpectAsync(
        TestProcess client,
        string line,
        string expectedOutput,
        TestProcess? outputSource = null
    )
    {
        var outputTask = (outputSource ?? client).WaitForOutputLineAsync(text => text == expectedOutput);
        await client.WriteInputLineAsync(line);
        await outputTask;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            await process.DisposeAsync();
        }
    }

    private string[] GetPorts(string role) =>
        role switch
        {
            "broker" or "server" => _ports,
            "client" or "malformed" => _ports[..2],
            _ => _ports[2..],
        };

    private TestProcess TrackProcess(TestProcess process)
    {
        _processes.Add(process);
        return process;
    }
}
