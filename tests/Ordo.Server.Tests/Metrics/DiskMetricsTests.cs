using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Metrics;

public sealed class DiskMetricsTests
{
    [Fact]
    public void Reports_free_bytes_of_the_file_system_containing_the_directory()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test needs /proc as a file system without free space.");
        Assert.Equal(0, new DiskMetrics("/proc/self").GetFreeBytes());
        using var directory = new TemporaryFolder();
        Assert.True(new DiskMetrics(directory.Path).GetFreeBytes() > 0);
    }

    [Fact]
    public void Free_bytes_are_null_for_a_missing_directory()
    {
        using var directory = new TemporaryFolder();
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows reports the free space of the whole drive.");
        Assert.Null(new DiskMetrics(directory["gone"] + "/never").GetFreeBytes());
    }
}
