using Ordo.Cli.Api;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Asks members whether they are ready.</summary>
internal static class MemberReadiness
{
    private static readonly ApiRequest Question = new("GET", "/health/ready");
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);

    public static async Task WaitAsync(MemberEntry member, CancellationToken stop)
    {
        var server = new ApiServer(member.Address, member.ApiPort);
        while (
            await Task.Run(() => HttpExchange.Send(server, Question, AnswerLimit), stop).WaitAsync(stop)
                is not { Answer.IsSuccess: true }
        )
        {
            await Task.Delay(Interval, stop);
        }
    }
}
