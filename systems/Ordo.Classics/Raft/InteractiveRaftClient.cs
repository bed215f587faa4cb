using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Classics.Raft.Wire;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Classics.Raft;

/// <summary>The interactive client. It keeps running after invalid input or a failed call.</summary>
internal sealed class InteractiveRaftClient(TextReader input, TextWriter output) : IDisposable
{
    private const string UsageText =
        "Commands: connect <address> <port>, getleader, suspend <seconds>, setval <key> <value>, getval <key>, quit.";

    /// <summary>
    /// How long the client waits for a response. This exceeds the five seconds that a server waits for a write to
    /// commit, even if a follower forwards the write.
    /// </summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(12);

    private HostAndPort? _serverAddress;
    private GrpcChannel? _channel;

    /// <summary>Runs until <c>quit</c>, the end of the input, or cancellation.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        output.WriteLine("The client starts");
        try
        {
            while (
                await PromptAndReadLineAsync(stop) is { } line
                && line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is not ["quit"] and var arguments
            )
            {
                if (await ExecuteCommandAsync(arguments, stop) is { } response)
                {
                    output.WriteLine(response);
                }
            }
        }
        catch (OperationCanceledException)
        {
            output.WriteLine(); // End the prompt's line before printing the exit message.
        }

        output.WriteLine("The client ends");
    }

    public void Dispose() => _channel?.Dispose();

    private async Task<string?> PromptAndReadLineAsync(CancellationToken stop)
    {
        output.Write("> ");
        output.Flush();
        // Console reads cannot be canceled, so only the wait is canceled.
        return await Task.Run(input.ReadLine, CancellationToken.None).WaitAsync(stop);
    }

    /// <summary>Executes a command, and returns its output or null.</summary>
    private async Task<string?> ExecuteCommandAsync(string[] arguments, CancellationToken stop)
    {
        switch (arguments)
        {
            case []:
                return null;
            case ["connect", var address] when address.LastIndexOf(':') is > 0 and var colon:
                return Connect(address[..colon], address[(colon + 1)..]);
            case ["connect", var host, var port]:
                return Connect(host, port);
            case [..] when _channel is null:
                return "Specify the target address: connect <address> <port>";
        }

        try
        {
            return await CallServerAsync(
                new RaftService.RaftServiceClient(_channel),
                arguments,
                new CallOptions(deadline: DateTime.UtcNow + RequestTimeout, cancellationToken: stop)
            );
        }
        catch (RpcException failure) when (!stop.IsCancellationRequested)
        {
            return failure.Status is { DebugException: null, Detail: { Length: > 0 } detail }
                ? detail
                : $"The server {_serverAddress} is unavailable";
        }
    }

    private static async Task<string?> CallServerAsync(
        RaftService.RaftServiceClient server,
        string[] arguments,
        CallOptions options
    )
    {
        switch (arguments)
        {
            case ["getleader"]:
                var leader = await server.GetLeaderAsync(new GetLeaderRequest(), options);
                return leader.Address.Length == 0 ? "None" : $"{leader.LeaderId} {leader.Address}";
            case ["suspend", var text] when float.TryParse(text, CultureInfo.InvariantCulture, out var seconds):
                await server.SuspendAsync(new SuspendRequest { Period = seconds }, options);
                return null;
            case ["setval", var key, .. { Length: > 0 } value]:
                return (
                    await server.SetValAsync(new SetValRequest { Key = key, Value = string.Join(' ', value) }, options)
                ).Success
                    ? null
                    : "False";
            case ["getval", var key]:
                return
                    await server.GetValAsync(new GetValRequest { Key = key }, options)
                        is { Success: true, Value: var storedValue }
                    ? storedValue
                    : "None";
            default:
                return UsageText;
        }
    }

    private string? Connect(string host, string port)
    {
        if (!HostAndPort.TryCreate(host, port, out var server, out var error))
        {
            return error;
        }

        _channel?.Dispose();
        (_serverAddress, _channel) = (server, GrpcChannelFactory.Create(server.ToUri()));
        return null;
    }
}
