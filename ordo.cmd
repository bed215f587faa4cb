@echo off
rem Builds and runs Ordo on Windows. This script is untested. Unlike the Linux script, it runs the build every time
rem and does not protect the files of a running program.
setlocal
set "project=src\Ordo.Cli" & set "program=Ordo.Cli\release\ordo.dll"
if "%~1"=="systems" set "project=systems" & set "program=Ordo.Systems\release\Ordo.Systems.dll"
dotnet build "%~dp0%project%" -c Release --artifacts-path "%~dp0artifacts\run" -p:RunAnalyzers=false -v q -nologo 1>&2 || exit /b 1
dotnet "%~dp0artifacts\run\bin\%program%" %*
