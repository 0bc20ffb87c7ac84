package Kernel::Config;

use strict;
use warnings;

sub Load {
    my $Self = shift;

    $Self->{Home}       = '/usr/share/otrs';
    $Self->{FQDN}       = 'znuny.test';
    $Self->{SecureMode} = 1;
    $Self->{LogModule}  = 'Kernel::System::Log::File';

    $Self->{DatabaseHost} = $ENV{PGHOST} || 'db';
    $Self->{Database}     = 'znuny';
    $Self->{DatabaseUser} = 'znuny';
    $Self->{DatabasePw}   = 'znuny-db-pass';
    $Self->{DatabaseDSN}  = "DBI:Pg:dbname=$Self->{Database};host=$Self->{DatabaseHost}";

    $Self->{SendmailModule}         = 'Kernel::System::Email::SMTP';
    $Self->{'SendmailModule::Host'} = 'mail';
    $Self->{'SendmailModule::Port'} = 1025;

    # No other host is asked for anything.
    $Self->{CheckMXRecord}             = 0;
    $Self->{'CloudServices::Disabled'} = 1;
    $Self->{'Frontend::AvatarEngine'}  = 'None';
    $Self->{'Package::RepositoryRoot'} = [];
    $Self->{'Package::RepositoryList'} = {};
    delete $Self->{DashboardBackend}{'0442-RSS'};
    delete $Self->{'Daemon::SchedulerCronTaskManager::Task'}{SupportDataCollectAsynchronous};

    return 1;
}

use Kernel::Config::Defaults;
use parent qw(Kernel::Config::Defaults);

1;
