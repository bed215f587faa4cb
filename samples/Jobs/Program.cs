using Jobs;
using Quartz;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddOrdoClient();
builder.Services.AddOrdoLeaderService<ReportJob>("report-job");
builder.Services.AddOrdoConsumer<ArchiveHandler>("reports", "archiver");

// An instance that was paused must not catch up on a missed occurrence, because the reservation may have ended.
var cron = builder.Configuration.GetValue("Nightly:Cron", defaultValue: "0 0 2 * * ?");
var schedule = CronScheduleBuilder
    .Create(cron)
    .InTimeZone(TimeZoneInfo.Utc)
    .WithMisfireInstruction(CronTriggerMisfireInstruction.DoNothing);
builder.AddQuartz(quartz => quartz.ScheduleJob<NightlyJob>(trigger => trigger.WithSchedule(schedule)));
builder.AddQuartzHostedService(options => options.WaitForJobsToComplete = true);

await builder.Build().RunAsync();
