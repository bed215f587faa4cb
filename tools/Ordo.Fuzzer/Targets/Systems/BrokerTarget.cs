using System.Text;
using System.Text.Unicode;
using Ordo.Workers.Core.Broker;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Passes a ZeroMQ message to the broker of Workers. Commas separate its frames.</summary>
internal sealed class BrokerTarget : FuzzTarget
{
    /// <summary>Workers get no longer requests, because testing a large prime rightly takes seconds.</summary>
    private const int MaxRequestBytes = 100;

    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts(
            "id,,isprime 618970019642690137449562111",
            "id,7,,gcd -12 18",
            "id,,it's\t\"ü\"",
            "7 is prime"
        );

    protected override bool Execute(byte[] input)
    {
        byte[][] frames = [.. Encoding.Latin1.GetString(input).Split(',').Select(Encoding.Latin1.GetBytes)];
        List<BrokerEffect> effects =
        [
            .. new Broker(echoAll: false).HandleClientMessage(frames),
            .. Broker.HandleWorkerMessage(frames),
        ];
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case BrokerEffect.PrintLine(var line):
                    Check(!line.Any(char.IsControl), "A control character is printed.");
                    break;
                case BrokerEffect.PublishToClients(var text):
                    Check(text.Length > 0 && Utf8.IsValid(text), "An empty or malformed text is published.");
                    break;
                case BrokerEffect.PublishToWorkers({ Length: <= MaxRequestBytes } request):
                    WorkerRequestHandler.Handle(request, RequestKeyword.MatchPrefix(request)!, shouldStop: () => false);
                    break;
            }
        }

        return effects.Count > 0;
    }
}
