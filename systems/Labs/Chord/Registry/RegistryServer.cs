using Ordo.CommandLine;
using Ordo.Storage;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Registry;

/// <summary>Runs the registry's gRPC services, persistent table and node monitor.</summary>
internal sealed class RegistryServer : IAsyncDisposable
{
    /// <summary>
    /// The maximum size of a request, in bytes. It is enough for a host name, a port and unknown protobuf fields.
    /// </summary>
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

    /// <summary>Completes when the node monitor stops, and faults if the monitor failed.</summary>
    public Task NodeMonitorExitTask => _nodeMonitorTask;

    internal RegistryTableManager TableManager { get; }

    /// <summary>Opens the directory, reads the table, and listens.</summary>
    /// <param name="print">Receives lines for standard output. It must not block.</param>
    /// <exception cref="CommandException">
    /// The directory is unusable, or its table has a different ID length.
    /// </exception>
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
            grpcHost.AddGrpcService(new RegistryService(tableManager), MaxRequestBytes);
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

    /// <summary>Stops the server and unlocks the directory. The table remains on disk.</summary>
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
            throw new CommandException($"{failure.Message.TrimEnd('.')}. Use --data to choose another directory.");
        }
    }
}
