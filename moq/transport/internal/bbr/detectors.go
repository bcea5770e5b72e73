package bbr

// detector is one of the rules that this controller adds to BBR. Each has to pay for itself: TestDetectorsPay switches
// it off, and fails unless that makes a scenario clearly worse. README.md has the results.
type detector uint8

const (
	detectCrossTraffic   detector = iota // drops at the longest round trips show a download
	detectOwnDrops                       // unless we were sending faster than the path delivers
	detectLinkShare                      // a stream that takes less than half need not yield
	detectContention                     // repeated congestion in Cruise shows a download too
	detectCompetitorGone                 // Compete is interrupted to see whose queue it is
	detectFittingStream                  // a stream that fitted yields less
	detectQueueGrowth                    // a stream's own bursts fill a deep queue
	detectOveruse                        // the path delivers less than an even stream sends
	detectSharedOveruse                  // a pause shows whether downloads cause that
	detectRandomLoss                     // a lossy link's usual losses are no overflow
	detectHeavyLoss                      // but more than maxLoss is
	detectLossyLink                      // no download can fill a link that loses over 1 %
	detectWireless                       // jitter with random loss is no download
	detectAggregation                    // acknowledgements that come in batches need more window
	detectSerialization                  // the time that a slow link takes for packets is no queue
	detectLongerPath                     // nor is a longer route
	detectSlowerInDown                   // the link becomes slower while its queue is drained
	detectBurstLoss                      // bursts are paced more slowly after an overflow
	detectShallowQueue                   // and at the link's rate if they overflow it by themselves
	detectProbeRoom                      // a probe adds no more than a quarter to what is in flight
	detectors
)

// uses reports whether a detector is switched on. Outside tests all are.
func (s *Sender) uses(d detector) bool { return s.disabled&(1<<d) == 0 }
