using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Raft.Wire;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Raft;

/// <summary>The interactive client. It keeps running after invalid input or a failed call.</summary>
internal sealed class RaftClient : IDisposable
{
    private const string UsageText = "Commands: connect <address> <port>, getleader, suspend <seconds>, quit.";

    private HostAndPort? _serverAddress;
    private GrpcChannel? _channel;

    /// <summary>Runs until <c>quit</c>, the end of the input, or cancellation.</summary>
    public async Task RunAsync(TextReader input, TextWriter output, CancellationToken stop)
    {
        output.WriteLine("The client starts");
        try
        {
            while (await PromptAsync(input, output, stop) is { } line && line.Trim() != "quit")
            {
                if (await ExecuteAsync(line, stop) is { } response)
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

    private static async Task<string?> PromptAsync(TextReader input, TextWriter output, CancellationToken stop)
    {
        output.Write("> ");
        output.Flush();
        // Console reads cannot be canceled, so only the wait is canceled.
        return await Task.Run(input.ReadLine, CancellationToken.None).WaitAsync(stop);
    }

    /// <summary>Executes a command, and returns its output or null.</summary>
    public async Task<string?> ExecuteAsync(string line, CancellationToken stop)
    {
        var arguments = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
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
                new CallOptions(deadline: DateTime.UtcNow + ResponseTimeoutOption.Default, cancellationToken: stop)
            );
        }
        catch (RpcException failure)
        {
            stop.ThrowIfCancellationRequested();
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
                var leader = await server.GetLeaderAsync(new EmptyMessage(), options);
                return leader.Address.Length == 0 ? "None" : $"{leader.LeaderId} {leader.Address}";
            case ["suspend", var text] when float.TryParse(text, CultureInfo.InvariantCulture, out var seconds):
                await server.SuspendAsync(new SuspendRequest { Period = seconds }, options);
                return null;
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
