namespace Ordo.FaultInjector;

/// <summary>A simulated machine with its own address, disk and wall clock. It runs at most one server.</summary>
internal sealed class Host
{
    public const int ApiPort = 7410;
    public const int ZooKeeperPort = 7411;
    public const int PeerPort = 7412;

    private Host(string name, string address, History history, RunOptions options)
    {
        Name = name;
        Address = address;

        // The data of a soak is too large for the scratch directory, which is in memory.
        Disk = options.IsSoak
            ? new Disk(GetPath("disk"), Path.Combine(Soak.GetStorageDirectory(options), $"{name}.img"), "8G")
            : new Disk(GetPath("disk"), GetPath("disk.img"), "1G");
        Server = new SupervisedProcess(name, address, history, Path.Combine(options.OutputDirectory, $"{name}.log"));
    }

    public static string? FakeTimeLibrary =>
        Directory
            .EnumerateDirectories("/usr/lib")
            .Concat(["/usr/lib", "/usr/lib64"])
            .Select(directory => Path.Combine(directory, "faketime", "libfaketimeMT.so.1"))
            .FirstOrDefault(File.Exists);

    public string Name { get; }

    public string Address { get; }

    public string ApiUrl => $"https://{Address}:{ApiPort}";

    public Disk Disk { get; }

    public SupervisedProcess Server { get; }

    /// <summary>The environment variables that make a process use the wall clock of this host.</summary>
    public string[] ClockVariables =>
        [
            $"LD_PRELOAD={FakeTimeLibrary}",
            $"FAKETIME_TIMESTAMP_FILE={GetPath("clock")}",
            "FAKETIME_CACHE_DURATION=1",
            "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_FORCE_MONOTONIC_FIX=0",
            "NO_FAKE_STAT=1",
        ];

    public static async Task<Host> CreateAsync(string name, string address, History history, RunOptions options)
    {
        var host = new Host(name, address, history, options);
        await Network.AddHostAsync(address, name);
        await host.Disk.CreateAsync();
        host.SetClockOffset(0);
        return host;
    }

    /// <summary>Returns the path of a configuration file. Disk faults do not affect these files.</summary>
    public string GetPath(string fileName) => Path.Combine(Sandbox.ScratchDirectory, Name, fileName);

    /// <summary>Replaces a configuration file atomically.</summary>
    public void WriteFile(string fileName, string content)
    {
        var temporary = GetPath(Path.GetRandomFileName());
        File.WriteAllText(temporary, content);
        File.Move(temporary, GetPath(fileName), overwrite: true);
    }

    /// <summary>
    /// Sets how far the wall clock is ahead. A running process notices the change within two seconds.
    /// </summary>
    public void SetClockOffset(long seconds) => WriteFile("clock", $"{seconds:+0;-0}\n");

    public override string ToString() => Name;
}
