using Ordo.CommandLine;
using Ordo.Systems.PrimarySequencer;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>Tests how <c>config.json</c> is read.</summary>
public sealed class PrimaryBackupConfigTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();
    private readonly List<string> _warnings = [];

    public void Dispose() => _tempFolder.Dispose();

    [Fact]
    public void Reads_the_original_keys_without_a_warning()
    {
        var config = WriteAndReadConfigFile(
            """{"MASTER_ADDRESS": "0.0.0.0", "MASTER_PORT": 4000, "NO_OF_SERVERS": 5, "PORT_START_RANGE": 7000}"""
        );
        Assert.Equal(
            ("0.0.0.0", 4000, 5, 7000),
            (config.Host, config.ControllerPort, config.ServerCount, config.FirstPeerPort)
        );
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Ignores_an_unknown_key_with_a_warning()
    {
        Assert.Equal(new PrimaryBackupConfig(), WriteAndReadConfigFile("""{"NO_OF_SERVER": 2}"""));
        Assert.Contains("unknown key 'NO_OF_SERVER'", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData("""{"NO_OF_SERVERS": "2"}""", """NO_OF_SERVERS is "2". Use a 32-bit integer without quotes.""")]
    [InlineData("""{"MASTER_PORT": 1.5}""", "MASTER_PORT is 1.5. Use a 32-bit integer")]
    [InlineData("""{"MASTER_ADDRESS": null}""", "MASTER_ADDRESS is null. Use a string")]
    [InlineData("""{"NO_OF_SERVERS": 0}""", "NO_OF_SERVERS is 0. Use 1 to 25.")]
    [InlineData("""{"CLIENT_PORT_OFFSET": 2}""", "CLIENT_PORT_OFFSET is 2. Use 3 to")]
    [InlineData("[]", "expected a JSON object")]
    [InlineData("{\nrubbish", "line 2: expected JSON")]
    public void Rejects_an_invalid_file_and_reports_the_cause(string json, string message) =>
        Assert.Contains(message, Assert.Throws<CommandException>(() => WriteAndReadConfigFile(json)).Message);

    private PrimaryBackupConfig WriteAndReadConfigFile(string json)
    {
        File.WriteAllText(_tempFolder["config.json"], json);
        return PrimaryBackupConfig.Read(_tempFolder["config.json"], _warnings.Add);
    }
}
