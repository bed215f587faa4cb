using Ordo.Chord.Transport;
using Ordo.CommandLine;
using Ordo.Storage;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Registry;

/// <summary>A registry: its port, its table on disk, and the watch over its nodes.</summary>
internal sealed class RegistryServer : IAsyncDisposable
{
    /// <summary>The longest request: a host name, a port, and room for what others add.</summary>
    private const int MaxRequestBytes = 4096;

    private readonly KestrelHost _grpcHost;
    private readonly StorageLock _directoryLock;
    private readonly CancellationTokenSource _nodeMonitorCancellation = new();
    private Task _nodeMonitorTask = Task.CompletedTask;

    private RegistryServer(KestrelHost grpcHost, StorageLock directoryLock, RegistryTableManager tableManager)
    {
        (_grpcHost, _directoryLock) = (grpcHost, directoryLock);
        TableManager = tableManager;
    }

    /// <summary>Completes when the registry has ended; with a failure when it could not go on.</summary>
    public Task NodeMonitorExitTask => _nodeMonitorTask;

    internal RegistryTableManager TableManager { get; }

    /// <summary>Opens the directory, reads the table, and listens.</summary>
    /// <param name="print">Gets the lines for standard output, one by one. It must not wait for who reads them.</param>
    /// <exception cref="CommandException">The directory cannot be used, or its table is another ring's.</exception>
    /// <exception cref="ListenException">The port cannot be listened on.</exception>
    public static async Task<RegistryServer> StartAsync(
        RegistryOptions options,
        Action<string> print,
        Action<string> log
    )
    {
        var (disk, directoryLock) = CreateAndLockDataDirectory(options.DataDirectory);
        KestrelHost? grpcHost = null;
        try
        {
            var file = new RegistryTableFile(disk);
            var table = await RegistryTableLoader.LoadOrCreateAsync(file, options, log);
            var tableManager = new RegistryTableManager(table, file, print);
            var monitor = new NodeMonitor(tableManager, options.FailureDetectorOptions, options.TimeProvider, log);
            grpcHost = ChordGrpcHostFactory.Create(options.Address);
            grpcHost.AddGrpcService(new LegacyRegistryService(tableManager), MaxRequestBytes);
            grpcHost.AddGrpcService(new RegistryCompatibilityService(tableManager), MaxRequestBytes);
            await grpcHost.StartAsync();
            var server = new RegistryServer(grpcHost, directoryLock, tableManager);
            server._nodeMonitorTask = monitor.RunAsync(server._nodeMonitorCancellation.Token);
            return server;
        }
        catch
        {
            await (grpcHost?.DisposeAsync() ?? ValueTask.CompletedTask);
            directoryLock.Dispose();
            throw;
        }
    }

    /// <summary>Closes the port and the directory; the table stays.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _grpcHost.StopAsync();
            await _nodeMonitorCancellation.CancelAsync();
            await _nodeMonitorTask;
        }
        finally
        {
            await _grpcHost.DisposeAsync();
            _nodeMonitorCancellation.Dispose();
            _directoryLock.Dispose();
        }
    }

    private static (PosixDisk Disk, StorageLock DirectoryLock) CreateAndLockDataDirectory(string directory)
    {
        try
        {
            var disk = PosixDisk.CreateDirectory(directory);
            return (disk, StorageLock.Acquire(disk));
        }
        catch (Exception failure) when (failure is IOException or DirectoryLockedException)
        {
            throw new CommandException($"{failure.Message.TrimEnd('.')}: the registry keeps its table there.");
        }
    }
}
