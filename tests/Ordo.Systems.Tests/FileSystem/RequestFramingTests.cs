using System.IO.Pipelines;
using System.Text;
using Ordo.Systems.FileSystem;

namespace Ordo.Systems.Tests.FileSystem;

/// <summary>Tests that the server never executes a part of a request from Ordo's client.</summary>
public sealed class RequestFramingTests
{
    private static readonly string LongCommand = $"append a {new string('x', 3000)}";
    private static readonly byte[] LongRequest = Encoding.ASCII.GetBytes(FilesClient.EncodeRequest(LongCommand));

    private readonly Pipe _connection = new();

    /// <summary>Four consecutive lengths, so that one of the parts is valid base64.</summary>
    public static TheoryData<int> FirstPartLengths => [1448, 1449, 1450, 1451];

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(FirstPartLengths))]
    [Kind(TestKind.RealTime)]
    public async Task A_pause_does_not_truncate_a_long_command(int length)
    {
        var reading = SendAndReadAsync(_connection, LongRequest[..length]);

        // Pause until the server has taken the silence on another connection for the end of a request, twice.
        for (var i = 0; i < 2; i++)
        {
            Assert.Equal("read a", await SendAndReadAsync(new Pipe(), [.. "cmVhZCBh"u8]));
        }

        await _connection.Writer.WriteAsync(LongRequest.AsMemory(length), CancellationToken);

        Assert.Equal(LongCommand, await reading);
    }

    [Theory]
    [MemberData(nameof(FirstPartLengths))]
    [Kind(TestKind.RealTime)]
    public async Task A_long_command_is_invalid_if_the_connection_closes_before_its_end(int length)
    {
        var reading = SendAndReadAsync(_connection, LongRequest[..length]);

        await _connection.Writer.CompleteAsync();

        Assert.Equal("", await reading);
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task A_command_over_the_size_limit_is_invalid()
    {
        var connection = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var request = Base64StringListCodec.Encode($"append a {new string('x', 100_000)}");

        Assert.Equal("", await SendAndReadAsync(connection, Encoding.ASCII.GetBytes(request)));
    }

    [Fact]
    public void A_short_command_has_the_original_encoding() =>
        Assert.Equal("Y3JlYXRlIGZpbGUudHh0", FilesClient.EncodeRequest("create file.txt"));

    private static async Task<string?> SendAndReadAsync(Pipe connection, byte[] bytes)
    {
        await connection.Writer.WriteAsync(bytes, CancellationToken);
        return await ClientConnectionHandler.ReadRequestAsync(connection.Reader, CancellationToken);
    }
}
