//go:build linux

// Command badlink delays and loses the packets that are routed into a TUN device, and gives the others back to the
// kernel. It stands in for netem, which the kernels of many virtual machines lack.
//
// It prints a line once the device exists, and exits when its standard input is closed.
package main

import (
	"flag"
	"fmt"
	"io"
	"log"
	"math"
	"math/rand"
	"os"
	"syscall"
	"time"
	"unsafe"
)

const (
	packetBytes  = 1500
	queuePackets = 10000
	// A rate-limited link drops the packets that would queue for longer than this, as a router does.
	longestWait = 200 * time.Millisecond
)

type packet struct {
	bytes []byte
	due   time.Time
}

func main() {
	name := flag.String("device", "", "the name of the device to create")
	delay := flag.Duration("delay", 0, "how long each packet takes")
	loss := flag.Float64("loss", 0, "the share of packets that get lost")
	mbits := flag.Float64("mbits", math.Inf(1), "the rate of the line, in Mbit/s")
	flag.Parse()

	device := create(*name)
	queue := make(chan packet, queuePackets)
	go func() {
		var free time.Time // when the rate-limited link will have sent all earlier packets
		for {
			bytes := make([]byte, packetBytes)
			size, err := device.Read(bytes)
			check(err)
			if now := time.Now(); free.Before(now) {
				free = now
			}
			if rand.Float64() >= *loss && time.Until(free) <= longestWait {
				free = free.Add(time.Duration(float64(8000*size) / *mbits))
				queue <- packet{bytes[:size], free.Add(*delay)}
			}
		}
	}()
	go func() {
		for next := range queue {
			time.Sleep(time.Until(next.due))
			_, err := device.Write(next.bytes)
			check(err)
		}
	}()
	fmt.Println("ready")
	_, err := io.Copy(io.Discard, os.Stdin)
	check(err)
	time.Sleep(*delay) // Let the delayed packets arrive before exiting.
}

func create(name string) *os.File {
	fd, err := syscall.Open("/dev/net/tun", syscall.O_RDWR, 0)
	check(err)
	var request struct { // struct ifreq
		name  [syscall.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}
	copy(request.name[:], name)
	request.flags = syscall.IFF_TUN | syscall.IFF_NO_PI
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(fd), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request)))
	if errno != 0 {
		log.Fatal(errno)
	}
	return os.NewFile(uintptr(fd), name)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
