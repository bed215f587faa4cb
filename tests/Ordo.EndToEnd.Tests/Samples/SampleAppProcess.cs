using System.Globalization;
using System.Net;
using System.Net.Http.Json;

namespace Ordo.Samples.Tests;

/// <summary>Runs a sample as a child process with its own content root. Disposal kills the process.</summary>
internal sealed class SampleAppProcess : IAsyncDisposable
{
    private readonly TestChildProcess _process;

    private SampleAppProcess(TestChildProcess process) => _process = process;

    /// <summary>Starts a sample that was built with the tests. Creates the folder if necessary.</summary>
    public static SampleAppProcess Start(string name, string folder, params IReadOnlyList<string> arguments) =>
        StartProgram(Repository.GetExecutablePath(name, name), folder, arguments);

    /// <summary>Starts a sample by the path of its executable. The default environment is Development.</summary>
    public static SampleAppProcess StartProgram(
        string program,
        string folder,
        params IReadOnlyList<string> arguments
    ) =>
        new(
            TestChildProcess.Start(
                Directory.CreateDirectory(folder).FullName,
                program,
                ["--environment=Development", .. arguments]
            )
        );

    /// <summary>Starts the Worker sample as a cluster for other samples. It takes only the first ticket.</summary>
    public static SampleAppProcess StartWorkerAsCluster(string folder, int apiPort) =>
        Start("Worker", folder, "--Interval", "1.00:00:00", $"--Ordo:apiPort={apiPort}");

    /// <summary>Recreates a sequence so that it starts at the highest possible ID.</summary>
    public static async Task RecreateSequenceWithOneIdLeftAsync(int apiPort, string sequence)
    {
        using var api = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{apiPort}") };
        var path = new Uri($"/v1/sequences/{sequence}", UriKind.Relative);
        using var deleted = await api.DeleteAsync(path, TestContext.Current.CancellationToken);
        using var created = await api.PutAsJsonAsync(
            path,
            new { start = long.MaxValue },
            TestContext.Current.CancellationToken
        );
        created.EnsureSuccessStatusCode();
    }

    /// <summary>Waits for the next line of standard output that contains the text.</summary>
    public Task<string> WaitForOutputLineAsync(string text) =>
        _process.WaitForNextOutputLineAsync(line => line.Contains(text, StringComparison.Ordinal), text);

    /// <summary>Waits until the sample is listening, and returns an HTTP client for it.</summary>
    public async Task<HttpClient> WaitForUrlAndCreateClientAsync()
    {
        var line = await WaitForOutputLineAsync("Now listening on: ");
        return new HttpClient
        {
            BaseAddress = new Uri(line[line.IndexOf("http", StringComparison.Ordinal)..]),
            DefaultRequestVersion = HttpVersion.Version11,
        };
    }

    /// <summary>Waits for the next line that contains the text, and returns the number at its end.</summary>
    public async Task<long> WaitForPrintedNumberAsync(string text) =>
        long.Parse((await WaitForOutputLineAsync(text)).Split(' ')[^1], CultureInfo.InvariantCulture);

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public Task<int> StopAsync() => _process.TerminateAndWaitAsync();

    /// <summary>Waits for the sample to exit and returns the exit code.</summary>
    public Task<int> WaitForExitAsync() => _process.WaitForExitAsync();

    /// <summary>Sends SIGKILL to simulate a crash.</summary>
    public Task KillAsync() => _process.KillAndWaitAsync();

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
