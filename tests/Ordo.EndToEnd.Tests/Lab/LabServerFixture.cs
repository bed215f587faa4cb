namespace Ordo.Lab.Tests;

/// <summary>Runs <c>ordo lab</c>, which first builds the page if necessary.</summary>
public sealed class LabServerFixture : IAsyncLifetime
{
    private TestChildProcess? _labServerProcess;

    public string BaseUrl { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        _labServerProcess = TestChildProcess.StartOrdo(
            Repository.Root,
            "lab",
            "--port",
            $"{TestPortAllocator.AllocateTcp()}"
        );
        await Eventually.TrueAsync(
            () => $"the page is served: {string.Join('\n', _labServerProcess.ErrorLines)}",
            () =>
                Task.FromResult(_labServerProcess.OutputLines.Count > 0 || _labServerProcess.ExitCodeTask.IsCompleted),
            TimeSpan.FromMinutes(10)
        );
        BaseUrl = await _labServerProcess.WaitForOutputLineAsync(line =>
            line.StartsWith("http", StringComparison.Ordinal)
        );
    }

    public async ValueTask DisposeAsync()
    {
        Assert.Equal(0, await _labServerProcess!.TerminateAndWaitAsync());
        await _labServerProcess.DisposeAsync();
    }
}
