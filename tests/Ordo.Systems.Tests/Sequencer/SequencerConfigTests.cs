using Ordo.CommandLine;
using Ordo.Systems.Sequencer;

namespace Ordo.Systems.Tests.Sequencer;

/// <summary>The configuration file of the sequencer.</summary>
public sealed class SequencerConfigTests
{
    [Theory]
    [InlineData("HOST = \"127.0.0.1\"", "sequencer_port = 6000", "start_port = 7000 # servers", "process_count=48")]
    [InlineData("HOST = 'localhost'", "sequencer_port = 6000", "start_port = 7000", "process_count = 48")]
    public void Parses_Python_assignments(params string[] lines)
    {
        Assert.Equal(SequencerConfig.Default, SequencerConfig.Parse(lines, "config.py"));
    }

    [Theory]
    [InlineData("6000", "7000", null, "config.py has no line 'process_count = …'.")]
    [InlineData("6000", "many", "48", "config.py: start_port is 'many'; allowed: 1 to 65535.")]
    [InlineData(
        "7003",
        "7000",
        "4",
        "4 servers need the ports from 7000 to 7003. "
            + "The range must not exceed 65535 or include the sequencer's port 7003. "
            + "Change start_port in the configuration file, or use fewer servers."
    )]
    public void Invalid_file_is_reported_in_one_line(string port, string startPort, string? servers, string message)
    {
        string[] lines =
        [
            "HOST = 'localhost'",
            $"sequencer_port = {port}",
            $"start_port = {startPort}",
            servers is null ? "" : $"process_count = {servers}",
        ];
        Assert.Equal(message, Assert.Throws<CommandException>(() => SequencerConfig.Parse(lines, "config.py")).Message);
    }
}
