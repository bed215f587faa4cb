using System.Text;
using System.Text.Unicode;
using Ordo.Systems.Labs.Broker.Core;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Passes a ZeroMQ message to the broker. Commas separate its frames.</summary>
internal sealed class BrokerTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts("id,,isprime 9223372036854775783", "id,7,,gcd -12 18", "id,,it's\t\"ü\"", "7 is prime");

    protected override bool Execute(byte[] input)
    {
        byte[][] frames = [.. Encoding.Latin1.GetString(input).Split(',').Select(Encoding.Latin1.GetBytes)];
        List<BrokerEffect> effects =
        [
            .. MessageRouter.HandleClientMessage(frames),
            .. MessageRouter.HandleWorkerMessage(frames),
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
                case BrokerEffect.PublishToWorkers(var request):
                    WorkerRequestHandler.Handle(request, RequestKeyword.IsPrimeKeyword);
                    WorkerRequestHandler.Handle(request, RequestKeyword.GcdKeyword);
                    break;
            }
        }

        return effects.Count > 0;
    }
}
