using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Transfer.Sending;

namespace Ordo.Transfer.Tests.Sending;

public sealed class SendItemCollectorTests : IDisposable
{
    private readonly TemporaryFolder _sourceFolder = new();

    public void Dispose() => _sourceFolder.Dispose();

    [Fact]
    public void Lists_folder_files_sorted_and_prefixed_with_the_folder_name()
    {
        var folder = CreateFolderWithFiles("music", "b", "a", "deep/c");
        Assert.Equal(
            ["music/a", "music/b", "music/deep/c"],
            SendItemCollector.FromArguments([folder], all: true).Select(item => item.RemoteName)
        );
        Assert.Equal(
            ["other/a", "other/b", "other/deep/c"],
            SendItemCollector.FromArguments([folder, "other"], all: false).Select(item => item.RemoteName)
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rejects_a_folder_without_files(bool all)
    {
        Directory.CreateDirectory(_sourceFolder["empty/in/it"]);
        Assert.Equal(
            $"The directory '{_sourceFolder["empty"]}' contains no files to send.",
            CollectAndGetFailureMessage([_sourceFolder["empty"]], all)
        );
    }

    [Fact]
    public void Rejects_more_files_than_the_session_limit()
    {
        var folder = CreateFolderWithFiles("many", "1", "2", "3");
        Assert.Contains(
            "Found 3 files, but the limit per session is 2",
            Assert
                .Throws<CommandException>(() => SendItemCollector.FromArguments([folder], all: true, maxFiles: 2))
                .Message,
            StringComparison.Ordinal
        );
        Assert.Equal(3, SendItemCollector.FromArguments([folder], all: true, maxFiles: 3).Count);
    }

    [Fact]
    public void Skips_special_files_in_folders_and_rejects_them_as_arguments()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs statx");
        var folder = CreateFolderWithFiles("mixed", "file");
        File.CreateSymbolicLink(_sourceFolder["mixed/link"], _sourceFolder["mixed/file"]);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(_sourceFolder["mixed/socket"]));
        Assert.Equal(
            ["mixed/file"],
            SendItemCollector.FromArguments([folder], all: true).Select(item => item.RemoteName)
        );
        Assert.Equal(
            _sourceFolder["mixed/link"],
            Assert.Single(SendItemCollector.FromArguments([_sourceFolder["mixed/link"]], all: false)).LocalPath
        );
        Assert.StartsWith(
            $"'{_sourceFolder["mixed/socket"]}' is not a regular file",
            CollectAndGetFailureMessage([_sourceFolder["mixed/socket"]], all: false),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "'/dev/null' is not a regular file",
            CollectAndGetFailureMessage(["/dev/null"], all: true),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Rejects_a_missing_file()
    {
        Assert.Equal("File not found: ''.", CollectAndGetFailureMessage([""], all: false));
        Assert.Equal(
            $"File not found: '{_sourceFolder["missing"]}'.",
            CollectAndGetFailureMessage([_sourceFolder["missing"]], all: true)
        );
    }

    [Fact]
    public void Stop_and_wait_name_is_the_last_component_for_folder_items_and_long_paths()
    {
        var component = new string('n', 200);
        Assert.Equal("a/b", new SendItem("x", "a/b").StopAndWaitRemoteName);
        Assert.Equal("b", new SendItem("x", "a/b", IsFromFolder: true).StopAndWaitRemoteName);
        Assert.Equal(component, new SendItem("x", $"{component}/{component}/{component}").StopAndWaitRemoteName);
    }

    private static string CollectAndGetFailureMessage(string[] arguments, bool all) =>
        Assert.Throws<CommandException>(() => SendItemCollector.FromArguments(arguments, all)).Message;

    private string CreateFolderWithFiles(string folder, params string[] files)
    {
        foreach (var file in files)
        {
            var path = _sourceFolder[$"{folder}/{file}"];
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, file);
        }

        return _sourceFolder[folder];
    }

    [Fact]
    public void Unknown_option_is_a_usage_error()
    {
        var exception = Assert.Throws<CommandException>(() =>
            SendItemCollector.FromArguments(["file", "--bogus"], all: false)
        );
        Assert.Equal(CommandException.UsageExitCode, exception.ExitCode);
    }
}
