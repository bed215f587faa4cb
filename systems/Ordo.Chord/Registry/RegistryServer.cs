using Ordo.Chord.Links;
using Ordo.CommandLine;
using Ordo.Storage;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Registry;

/// <summary>A registry: its port, its table on disk, and the watch over its nodes.</summary>
internal sealed class RegistryServer : IAsyncDisposable
{
    /// <summary>The longest request: a host name, a port, and room for what others add.</summary>
    private const int MaxRequestBytes = 4096;

    private readonly ServerPorts _port;
    private readonly StorageLock _lock;
    private readonly CancellationTokenSource _stop = new();
    private Task _monitoring = Task.CompletedTask;

    private RegistryServer(ServerPorts port, StorageLock held, RegistryKeeper keeper)
    {
        (_port, _lock) = (port, held);
        Keeper = keeper;
    }

    /// <summary>Completes when the registry has ended; with a failure when it could not go on.</summary>
    public Task Ended => _monitoring;

    internal RegistryKeeper Keeper { get; }

    /// <summary>Opens the directory, reads the table, and listens.</summary>
    /// <param name="print">Gets the lines for standard output, one by one. It must not wait for who reads them.</param>
    /// <exception cref="CommandException">The directory cannot be used, or its table is another ring's.</exception>
    /// <exception cref="PortException">The port cannot be listened on.</exception>
    public static async Task<RegistryServer> StartAsync(
        RegistryOptions options,
        Action<string> print,
        Action<string> tell
    )
    {
        var (disk, held) = TakeDirectory(options.Data);
        ServerPorts? port = null;
        try
        {
            var file = new TableFile(disk);
            var table = await TableOpening.OpenAsync(file, options, tell);
            var keeper = new RegistryKeeper(table, file, print);
            var monitor = new NodeMonitor(keeper, options.Detector, options.TimeProvider, tell);
            port = ChordPort.At(options.Address);
            port.Add(new RegistryFace(keeper), MaxRequestBytes);
            port.Add(new RegistryFacade(keeper), MaxRequestBytes);
            await port.StartAsync();
            var server = new RegistryServer(port, held, keeper);
            server._monitoring = monitor.RunAsync(server._stop.Token);
            return server;
        }
        catch
        {
            await (port?.DisposeAsync() ?? ValueTask.CompletedTask);
            held.Dispose();
            throw;
        }
    }

    /// <summary>Closes the port and the directory; the table stays.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await _port.StopAsync();
            await _stop.CancelAsync();
            await _monitoring;
        }
        finally
        {
            await _port.DisposeAsync();
            _stop.Dispose();
            _lock.Dispose();
        }
    }

    private static (PosixDisk Disk, StorageLock Held) TakeDirectory(string directory)
    {
        try
        {
            var disk = PosixDisk.CreateDirectory(directory);
            return (disk, StorageLock.Take(disk));
        }
        catch (Exception failure) when (failure is IOException or DirectoryLockedException)
        {
            throw new CommandException($"{failure.Message.TrimEnd('.')}: the registry keeps its table there.");
        }
    }
}
