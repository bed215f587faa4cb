using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Hosting;
using Ordo.Workers.Core.Lines;
using Ordo.Workers.Grpc.Classic;

namespace Ordo.Workers.Grpc;

/// <summary>
/// The interactive client of gRPC: a prompt, a line, its answer.
/// It outlives wrong lines and servers that are not there: they are asked again with the next line.
/// </summary>
/// <param name="tell">Is told, in one line each, what has no answer.</param>
internal sealed class GrpcSession(HostAndPort server, TextReader input, TextWriter output, Action<string> tell)
    : IDisposable
{
    private const string Prompt = ">";
    private const string ShuttingDown = "Shutting down";
    private const string Blank = " ";

    /// <summary>
    /// How long the answer to a text may take; numbers have no limit, since some servers divide by all of them.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly GrpcChannel _channel = ServerChannel.To(server.ToUri());

    /// <summary>Runs until <c>exit</c>, the end of the input, or the token.</summary>
    /// <returns>
    /// False when the input ended and a line of it has no answer; a user who ends it knows what came.
    /// </returns>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        var isAnswered = await ConverseAsync(stop);
        output.WriteLine(ShuttingDown);
        output.Flush();
        return isAnswered;
    }

    public static string Explain(RpcException failure) =>
        $"{failure.StatusCode}: {failure.Status.DebugException?.GetBaseException().Message ?? failure.Status.Detail}";

    public void Dispose() => _channel.Dispose();

    private async Task<bool> ConverseAsync(CancellationToken stop)
    {
        var isAnswered = true;
        try
        {
            while (await ReadAsync(stop) is { } line)
            {
                var asked = WorkLineParser.Parse(line);
                if (asked is WorkLine.Exit)
                {
                    return true;
                }

                isAnswered &= await AnswerAsync(asked, stop);
            }

            return isAnswered;
        }
        catch (Exception failure)
            when (failure is OperationCanceledException or RpcException && stop.IsCancellationRequested)
        {
            // It ends as it does by `exit`; the prompt stays on a line of its own.
            output.WriteLine();
            return true;
        }
    }

    private async Task<string?> ReadAsync(CancellationToken stop)
    {
        output.Write(Prompt);
        output.Flush();

        // The console's reader hears of no token, and waits as long as its user does.
        var reading = Task.Factory.StartNew(
            input.ReadLine,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        return await reading.WaitAsync(stop);
    }

    private async Task<bool> AnswerAsync(WorkLine line, CancellationToken stop)
    {
        if (line is WorkLine.Wrong wrong)
        {
            tell(PlainLine.Of(wrong.Advice));
            return false;
        }

        try
        {
            await (
                line switch
                {
                    WorkLine.Nothing => Task.CompletedTask,
                    WorkLine.Reverse reverse => ReverseAsync(reverse.Text, stop),
                    WorkLine.Split split => SplitAsync(split.Text, stop),
                    WorkLine.IsPrime asked => AskPrimesAsync(asked.Numbers, stop),
                    _ => throw new InvalidOperationException($"No answer to {line}."),
                }
            );
        }
        catch (RpcException failure) when (!stop.IsCancellationRequested)
        {
            tell(PlainLine.Of($"{server}: {Explain(failure)}"));
            return false;
        }

        return true;
    }

    private async Task ReverseAsync(string text, CancellationToken stop)
    {
        var asked = new reverse_input { Text = text };
        var client = new Reverse.ReverseClient(_channel);
        var answer = await client.reverseAsync(asked, deadline: DateTime.UtcNow + Patience, cancellationToken: stop);
        output.WriteLine($"message: {ProtobufText.Quote(answer.Message)}");
        output.WriteLine();
    }

    private async Task SplitAsync(string text, CancellationToken stop)
    {
        var asked = new split_input { Text = text, Delim = Blank };
        var client = new Split.SplitClient(_channel);
        var answer = await client.splitAsync(asked, deadline: DateTime.UtcNow + Patience, cancellationToken: stop);
        output.WriteLine($"number: {answer.N}");
        foreach (var part in answer.Text)
        {
            output.WriteLine($"parts: \"{PlainLine.Of(part)}\"");
        }

        output.WriteLine();
    }

    private async Task AskPrimesAsync(IReadOnlyList<int> numbers, CancellationToken stop)
    {
        using var call = new Isprime.IsprimeClient(_channel).isprime(cancellationToken: stop);
        var sending = SendAsync(call.RequestStream, numbers);
        await foreach (var answer in call.ResponseStream.ReadAllAsync(CancellationToken.None))
        {
            output.WriteLine(PlainLine.Of(answer.Text));
        }

        await sending;
    }

    private static async Task SendAsync(IClientStreamWriter<isprime_input> requests, IReadOnlyList<int> numbers)
    {
        try
        {
            foreach (var number in numbers)
            {
                await requests.WriteAsync(new isprime_input { Num = number });
            }

            await requests.CompleteAsync();
        }
        catch (Exception failure) when (failure is RpcException or InvalidOperationException)
        {
            // The call has ended; whoever reads the answers is told how.
        }
    }
}
