namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>
/// Runs hosts, each on its own thread. A host is a broker, client or worker. When this runner is disposed, it stops
/// all hosts and waits for them to exit. Only then does it dispose them.
/// </summary>
internal sealed class InProcessHostRunner : IAsyncDisposable
{
    private readonly List<(IDisposable Host, Action Stop, Task RunTask)> _hosts = [];

    public bool HaveAllHostsExited => _hosts.TrueForAll(host => host.RunTask.IsCompleted);

    /// <summary>Starts a host, which runs until it exits or this runner is disposed.</summary>
    public T StartHost<T>(T host, Action<T> run, Action<T> stop)
        where T : IDisposable
    {
        _hosts.Add((host, () => stop(host), RunOnDedicatedThread(() => run(host))));
        return host;
    }

    /// <summary>Runs a blocking action outside the thread pool.</summary>
    public static Task RunOnDedicatedThread(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async ValueTask DisposeAsync()
    {
        _hosts.ForEach(host => host.Stop());
        await Task.WhenAll(_hosts.Select(host => host.RunTask));
        _hosts.ForEach(host => host.Host.Dispose());
    }
}
